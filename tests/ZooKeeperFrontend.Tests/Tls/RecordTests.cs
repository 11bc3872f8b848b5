using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Coordination.Client;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

/// <summary>How frames are divided into TLS records.</summary>
[Trait("Length", "long")]
public sealed class RecordTests
{
    private const int Requests = 3000;

    [SiloFact(Timeout = 180_000)]
    public async Task Client_that_waits_for_the_socket_after_each_frame_gets_all_frames()
    {
        await using var server = await TlsServer.StartAsync("--tls-client-auth", "none");
        await using var client = await OpenAsync(server.EndPoint);
        // A name does not say how its client reads.
        await client.WriteAsync(Frames.Auth("ip", "name=kazoo"));
        Assert.Equal(Frames.AuthXid, await ReadAsTheCClientAsync(client));

        byte[] requests = [.. Frames.Create(1, "/n"), .. Frames.GetData(2, "/n", watch: true), .. Frames.SetData(3, "/n", [1])];
        await client.WriteAsync(requests);
        foreach (int xid in (int[])[1, 2, Frames.NotificationXid, 3])
            Assert.Equal(xid, await ReadAsTheCClientAsync(client));
    }

    // The silo sends in chunks, which end anywhere in a frame. With these lengths, one ends at each byte of the next header.
    [SiloFact(Timeout = 180_000)]
    public async Task Records_end_with_their_frames_in_responses_of_any_length()
    {
        const int chunk = Connections.OutputQueue.ChunkBytes;
        await using var server = await TlsServer.StartAsync("--tls-client-auth", "none");
        await using var client = await OpenAsync(server.EndPoint);
        // Two responses to getData have 184 bytes beside their data.
        int[] lengths = [0, 16_384, 900_000, .. Enumerable.Range((chunk - 184) / 2 - 4, 8), .. Enumerable.Range(chunk - 100, 12)];
        foreach (int length in lengths)
        {
            string path = $"/{length}";
            byte[] requests =
            [
                .. Frames.Create(0, path, new byte[length]), .. Frames.GetData(1, path), .. Frames.GetData(2, path),
                .. Enumerable.Range(3, Requests).SelectMany(static xid => Frames.Exists(xid, "/missing")),
            ];
            var sending = client.WriteAsync(requests);
            for (int xid = 0; xid < Requests + 3; xid++)
                Assert.Equal(xid, await ReadAsTheCClientAsync(client));
            await sending;
        }
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Own_client_gets_many_frames_in_one_record()
    {
        await using var server = await TlsServer.StartAsync("--tls-client-auth", "none");
        using var relay = new TcpListener(IPAddress.Loopback, 0);
        relay.Start();
        await using var client = new CoordinationClient(new CoordinationClientOptions
        {
            ConnectionString = $"{relay.LocalEndpoint}",
            ConnectTimeout = RunningSilo.Soon,
            SessionTimeout = TimeSpan.FromSeconds(40),
            CloseTimeout = TimeSpan.FromMilliseconds(100),
            Tls = AnyServer(),
        });
        await using var near = new NetworkStream(await relay.AcceptSocketAsync(), ownsSocket: true);
        await using var far = await RecordStream.OpenAsync(server.EndPoint);
        _ = near.CopyToAsync(far);
        _ = far.CopyToAsync(near);

        await Task.WhenAll(Enumerable.Range(0, Requests).Select(i => client.CreateAsync($"/{i}", "").AsTask()));

        Assert.InRange(far.Records, 1, Requests / 2);
    }

    private static SslClientAuthenticationOptions AnyServer() =>
        new() { TargetHost = "localhost", RemoteCertificateValidationCallback = static (_, _, _, _) => true };

    private static async Task<SslStream> OpenAsync(IPEndPoint server)
    {
        var client = new SslStream(await RecordStream.OpenAsync(server));
        await client.AuthenticateAsClientAsync(AnyServer());
        await client.WriteAsync(Frames.Connect());
        await ReadAsTheCClientAsync(client);
        return client;
    }

    // Each read is a wait for the socket, and decrypts one record. The C client would not notice what follows the frame in it.
    private static async Task<int> ReadAsTheCClientAsync(SslStream client)
    {
        using var timeout = new CancellationTokenSource(RunningSilo.Soon);
        byte[] record = new byte[RecordStream.MaxRecordBytes];
        byte[] start = [];
        int received = 0;
        while (start.Length < 8 || received < FrameLength())
        {
            int length = await client.ReadAsync(record, timeout.Token);
            Assert.NotEqual(0, length);
            start = [.. start, .. record.AsSpan(0, Math.Min(length, 8 - start.Length))];
            received += length;
        }
        Assert.Equal(FrameLength(), received);
        return BinaryPrimitives.ReadInt32BigEndian(start.AsSpan(4));

        int FrameLength() => sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(start);
    }

    /// <summary>A socket whose reads end with each TLS record, like those of OpenSSL.</summary>
    private sealed class RecordStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        public const int MaxRecordBytes = 17 * 1024;

        private ReadOnlyMemory<byte> _unread;

        public int Records { get; private set; }

        public static async Task<RecordStream> OpenAsync(IPEndPoint server)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(server);
            return new RecordStream(socket);
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_unread.IsEmpty)
            {
                byte[] header = await ReceiveAsync(5, cancellationToken);
                byte[] body = await ReceiveAsync(BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(3)), cancellationToken);
                _unread = (byte[])[.. header, .. body];
                Records++;
            }
            int length = Math.Min(buffer.Length, _unread.Length);
            _unread[..length].CopyTo(buffer);
            _unread = _unread[length..];
            return length;
        }

        private async Task<byte[]> ReceiveAsync(int length, CancellationToken cancellationToken)
        {
            byte[] bytes = new byte[length];
            await using var stream = new NetworkStream(Socket);
            await stream.ReadExactlyAsync(bytes, cancellationToken);
            return bytes;
        }
    }
}
