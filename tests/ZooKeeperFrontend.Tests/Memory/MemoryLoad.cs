using System.Net;
using System.Net.Sockets;
using Coordination.ZooKeeperFrontend.Tests.Extensions;
using Coordination.ZooKeeperFrontend.Tests.QueuedReading;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>The size of a load.</summary>
/// <param name="Count">The number of znodes, watches or changes.</param>
/// <param name="Size">The length of a value.</param>
/// <param name="NameLength">The length of a znode's name.</param>
/// <param name="Clients">The number of connections.</param>
internal sealed record LoadShape(int Count, int Size, int NameLength, int Clients)
{
    /// <summary>Returns how many names and values have 40 MB together, which the allowance for pools cannot hide.</summary>
    public int CountToFill(int max) => Math.Min(max, (40 << 20) / (Size + NameLength));
}

/// <summary>The clients and the znodes of one test. Its end closes their sessions, and deletes the znodes.</summary>
internal sealed class MemoryLoad(HeapSilo silo, LoadShape shape) : IAsyncDisposable
{
    private readonly Stack<Func<Task>> _cleanups = [];

    public HeapSilo Silo => silo;

    public LoadShape Shape => shape;

    public string Root { get; } = $"/{Guid.NewGuid():n}"[..9];

    public byte[] Value { get; } = new byte[shape.Size];

    public IEnumerable<string> Paths => Enumerable.Range(0, shape.Count).Select(PathOf);

    /// <summary>A client of another application, which reads its responses.</summary>
    public WireConnection Writer { get; private set; } = null!;

    /// <summary>The zxid at which the root was created.</summary>
    public long Start { get; private set; }

    public static async Task<MemoryLoad> StartAsync(HeapSilo silo, LoadShape shape)
    {
        var load = new MemoryLoad(silo, shape);
        load.Writer = await load.ConnectAsync(static socket => socket.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), 0)));
        load.Start = (await load.Writer.CallAsync(Frames.Create(0, load.Root))).Zxid;
        load.AtEnd(load.DeleteRootAsync);
        return load;
    }

    /// <summary>Sends requests with the xid 0, and checks their responses.</summary>
    /// <returns>The zxid of the last response.</returns>
    public static async Task<long> CallAsync(WireConnection wire, IEnumerable<byte[]> requests, ErrorCode expected = ErrorCode.Ok)
    {
        long zxid = 0;
        foreach (byte[][] chunk in requests.Chunk(1000))
        {
            var sending = wire.SendAsync(chunk);
            for (int left = chunk.Length; left > 0;)
            {
                var reply = await wire.ReadReplyAsync();
                if (reply.Xid == ExtensionFrames.UpdateXid)
                    continue;
                Assert.Equal((0, expected), (reply.Xid, reply.Error));
                zxid = reply.Zxid;
                left--;
            }
            await sending;
        }
        return zxid;
    }

    /// <summary>Makes what a client does not read stay in the silo.</summary>
    public static void ShrinkBuffers(Socket socket)
    {
        const int SegmentSizeOption = 2;
        socket.ReceiveBufferSize = 64 << 10;
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, SegmentSizeOption, BitConverter.GetBytes(1460));
    }

    public string PathOf(int index) => $"{Root}/{$"{index:d6}".PadRight(shape.NameLength, 'x')}";

    public void AtEnd(Func<Task> cleanup) => _cleanups.Push(cleanup);

    public Task<long> CreateAllAsync() => CallAsync(Writer, Paths.Select(path => Frames.Create(0, path, Value)));

    public Task<long> DeleteAllAsync() => CallAsync(Writer, Paths.Select(static path => Frames.Delete(0, path)));

    /// <summary>Connects the clients.</summary>
    /// <param name="act">Receives each client with its index.</param>
    public async Task<List<WireConnection>> ConnectEachAsync(Func<WireConnection, int, Task> act)
    {
        var clients = new List<WireConnection>();
        for (int i = 0; i < shape.Clients; i++)
        {
            clients.Add(await ConnectAsync(ShrinkBuffers));
            await act(clients[i], i);
        }
        return clients;
    }

    public async Task<WireConnection> ConnectAsync(Action<Socket>? configure = null)
    {
        var wire = await WireConnection.OpenAsync(silo.EndPoint, configure);
        await wire.SendAsync(Frames.Connect(timeout: HeapSilo.SessionTimeout));
        var response = new JuteReader((await wire.ReadFrameAsync()).AsSpan(2 * sizeof(int)).ToArray());
        byte[] attach = Frames.Connect(response.ReadLong(), response.ReadBuffer());
        AtEnd(async () =>
        {
            wire.Reset();
            using var again = await silo.OpenWireAsync();
            await again.SendAsync(attach);
            await again.ReadFrameAsync();
            await again.CallAsync(Frames.CloseSession(0));
        });
        return wire;
    }

    public async ValueTask DisposeAsync()
    {
        while (_cleanups.TryPop(out var cleanup))
            await cleanup();
    }

    private async Task DeleteRootAsync()
    {
        await Writer.SendAsync(ExtensionFrames.DeleteTree(0, Root));
        if ((await Writer.ReadReplyAsync()).Error is ErrorCode.Ok or ErrorCode.NoNode)
            return;
        await DeleteAllAsync();
        await Writer.CallAsync(Frames.Delete(0, Root));
    }
}
