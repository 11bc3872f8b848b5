namespace Coordination.Compatibility.Tests.Moving.Servers;

/// <summary>Apache ZooKeeper servers, three by default.</summary>
internal sealed class ZooKeeperEnsemble : IAsyncDisposable
{
    public ZooKeeperEnsemble(SiloOptions options, string host = "127.0.0.1", string settings = "", int count = 3)
    {
        string[] lines =
            [.. Enumerable.Range(1, count).Select(id => $"server.{id}={host}:{FreePort.Take()}:{FreePort.Take()}"), settings];
        Servers =
        [
            .. Enumerable.Range(1, count).Select(id => SiloProcess.Launch(
                options with { Arguments = [.. options.Arguments, "--server-id", $"{id}", "--ensemble", string.Join('\n', lines)] })),
        ];
    }

    /// <summary>A server that writes many snapshots, and never deletes a container by itself. As a leader, it sends a snapshot to
    /// an observer that has missed more than 500 transactions.</summary>
    public static SiloOptions Options => new()
    {
        Command = ApacheZooKeeper.Command,
        Arguments = Models.ServerDump.SuperDigest,
        Environment = new Dictionary<string, string>
        {
            ["JAVA_TOOL_OPTIONS"] = "-Dzookeeper.snapCount=300 -Dzookeeper.snapshot.compression.method=snappy -Dzookeeper.forceSync=no "
                + "-Dznode.container.checkIntervalMs=100000000 -Dzookeeper.snapshotSizeFactor=-1 -Dzookeeper.preAllocSize=1024",
        },
    };

    public SiloProcess[] Servers { get; }

    public string ConnectionString => string.Join(',', Servers.Select(static server => server.HostAndPort));

    public IEnumerable<string> Folders => Servers.Select(static server => server.DataDirectory);

    /// <summary>Waits until all running servers serve clients, and returns their leader.</summary>
    public async Task<SiloProcess> FindLeaderAsync()
    {
        SiloProcess? leader = null;
        await Wait.UntilAsync(async () =>
        {
            foreach (var server in Servers.Where(static server => !server.HasExited))
            {
                await server.WaitUntilReadyAsync();
                if ((await FourLetterWord.AskAsync(server.ClientEndPoint, "srvr", Wait.Timeout)).Contains("Mode: leader"))
                    leader = server;
            }
            return leader is not null;
        });
        return leader!;
    }

    public Task KillAsync() => Task.WhenAll(Servers.Where(static server => !server.HasExited).Select(static server => server.KillAsync()));

    public async ValueTask DisposeAsync()
    {
        foreach (var server in Servers)
            await server.DisposeAsync();
    }
}
