using System.Net.Sockets;
using System.Text;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>What a client of the HTTP API can make a silo hold.</summary>
internal static class HttpHoldings
{
    private const int MinRequests = 30;

    public static Dictionary<string, Func<MemoryLoad, Task>> All { get; } = new()
    {
        ["HTTP events"] = static async load =>
        {
            await Task.WhenAll(await RequestAsync(load, $"events{load.Root}?recursive=true"));
            await load.CreateAllAsync();
            await load.DeleteAllAsync();
        },
        ["HTTP replays"] = static load => ReadPastAsync(load, $"events{load.Root}?recursive=true&after=0x{load.Start:x}"),
        ["HTTP history"] = static load => ReadPastAsync(load, $"history{load.Root}?recursive=true&limit=1000"),
        ["HTTP responses"] = static async load =>
        {
            await load.CreateAllAsync();
            string url = load.Shape.Size > load.Shape.NameLength ? $"znodes{load.PathOf(0)}" : $"children{load.Root}";
            await await Task.WhenAny(await RequestAsync(load, url));
            await load.Silo.WaitUntilSteadyAsync();
            await load.DeleteAllAsync();
        },
    };

    private static async Task ReadPastAsync(MemoryLoad load, string url)
    {
        await load.CreateAllAsync();
        await load.DeleteAllAsync();
        await await Task.WhenAny(await RequestAsync(load, url));
    }

    // Returns the waits for the responses. The clients read only their status.
    private static async Task<List<Task>> RequestAsync(MemoryLoad load, string url)
    {
        var responses = new List<Task>();
        for (int i = 0; i < Math.Max(MinRequests, load.Shape.Clients); i++)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            MemoryLoad.ShrinkBuffers(socket);
            await socket.ConnectAsync(load.Silo.Http);
            var stream = new NetworkStream(socket, ownsSocket: true);
            load.AtEnd(() => stream.DisposeAsync().AsTask());
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET /api/v1/{url} HTTP/1.1\r\nHost: localhost\r\n\r\n"));
            responses.Add(Wait.ForAsync(ExpectSuccessAsync(stream)));
        }
        return responses;
    }

    private static async Task ExpectSuccessAsync(Stream stream)
    {
        const string Success = "HTTP/1.1 200";
        byte[] status = new byte[Success.Length];
        await stream.ReadExactlyAsync(status);
        Assert.Equal(Success, Encoding.ASCII.GetString(status));
    }
}
