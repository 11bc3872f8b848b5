using System.Text.Json;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>A ZooKeeper client that connects through a Service, holds a lock, and records its acknowledged writes.</summary>
internal sealed class RecordingClient(TestNamespace place, ChildProcess writer) : IAsyncDisposable
{
    private const string Prefix = "written ";

    /// <summary>The znodes whose creation has been acknowledged so far.</summary>
    public List<string> Written =>
    [
        .. writer.Output.Split('\n').Where(static line => line.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(static line => line[Prefix.Length..]),
    ];

    public static async Task<RecordingClient> StartAsync(TestNamespace place, string service = "coordination")
    {
        // kazoo gives up if a name does not resolve, so it gets the Service's address.
        var client = new RecordingClient(
            place, place.Start($"exec client.py write $(kubectl get service {service} -o jsonpath={{.spec.clusterIP}})"));
        await client.ExpectProgressAsync();
        return client;
    }

    /// <summary>Reads what the first pods of a StatefulSet have, from each pod itself.</summary>
    public static async Task<List<Server>> ReadServersAsync(TestNamespace place, int pods, string statefulSet = "coordination")
    {
        string addresses = string.Join(' ', Enumerable.Range(0, pods)
            .Select(pod => $"$(kubectl get pod {statefulSet}-{pod} -o jsonpath={{.status.podIP}})"));
        string output = await place.RunAsync($"client.py read {addresses}");
        var servers = output.Trim().Split('\n').Select(static line => JsonSerializer.Deserialize<Server>(line)!).ToList();
        Assert.Equal(pods, servers.Count);
        return servers;
    }

    /// <summary>Waits for further writes, between which the client checks its lock.</summary>
    public async Task ExpectProgressAsync()
    {
        int before = Written.Count;
        await place.WaitUntilAsync(() => Written.Count > before + 2 || writer.Exit.IsCompleted, () => "the client's next writes");
        if (writer.Exit.IsCompleted)
            await place.FailAsync($"the client has ended: {writer.Output[^Math.Min(writer.Output.Length, 1500)..]}");
    }

    /// <summary>Checks that the client still has its session, and that each pod has its writes and its lock.</summary>
    /// <returns>The writes that were checked.</returns>
    public async Task<List<string>> ExpectNothingLostAsync(int pods, string statefulSet = "coordination")
    {
        await ExpectProgressAsync();
        var written = Written;
        foreach (var server in await ReadServersAsync(place, pods, statefulSet))
        {
            Assert.Empty(written.Except(server.Names));
            Assert.False(server.IsLockFree, $"{server.Host} would grant the lock to a second client");
        }
        return written;
    }

    public ValueTask DisposeAsync() => writer.DisposeAsync();

    internal sealed record Server(string Host, string[] Names, bool IsLockFree);
}
