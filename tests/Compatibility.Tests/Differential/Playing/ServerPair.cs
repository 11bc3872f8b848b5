using System.Net;

namespace Coordination.Compatibility.Tests.Differential.Playing;

/// <summary>A silo and an Apache ZooKeeper.</summary>
internal sealed class ServerPair : IAsyncDisposable
{
    private static readonly TimeSpan s_pingInterval = TimeSpan.FromSeconds(5);

    private readonly SiloProcess _ours;
    private readonly SiloProcess _theirs;
    private readonly RawZooKeeperClient _ourClient;
    private readonly RawZooKeeperClient _theirClient;

    private ServerPair(
        SiloProcess ours, SiloProcess theirs, RawZooKeeperClient ourClient, RawZooKeeperClient theirClient)
    {
        _ours = ours;
        _theirs = theirs;
        _ourClient = ourClient;
        _theirClient = theirClient;
    }

    public IPEndPoint Ours => _ours.ClientEndPoint;

    public IPEndPoint Theirs => _theirs.ClientEndPoint;

    public static async Task<ServerPair> StartAsync()
    {
        var options = ZooKeeperOptions();
        var starting = SiloProcess.StartAsync();
        var theirs = await SiloProcess.StartAsync(options);
        var ours = await starting;
        return new ServerPair(ours, theirs, await ConnectAsync(ours), await ConnectAsync(theirs));
    }

    /// <summary>Creates a znode with the open ACL on both servers.</summary>
    public async Task CreateAsync(string path)
    {
        var our = _ourClient.CreateAsync(path, []);
        var their = _theirClient.CreateAsync(path, []);
        await Task.WhenAll(our, their);
        if (!(await our).IsOk || !(await their).IsOk)
            throw new InvalidOperationException($"the root {path} was not made: {await our}, {await their}");
    }

    public async ValueTask DisposeAsync()
    {
        await _ourClient.DisposeAsync();
        await _theirClient.DisposeAsync();
        await _ours.DisposeAsync();
        await _theirs.DisposeAsync();
    }

    // Durability does not matter here, and only requests of the test may delete containers.
    private static SiloOptions ZooKeeperOptions() => new()
    {
        Command = ApacheZooKeeper.Command,
        Environment = new Dictionary<string, string>
        {
            ["JAVA_TOOL_OPTIONS"] = "-Dzookeeper.forceSync=no -Dznode.container.checkIntervalMs=100000000",
        },
    };

    private static async Task<RawZooKeeperClient> ConnectAsync(SiloProcess server)
    {
        var client = await RawZooKeeperClient.ConnectAsync(
            server.ClientEndPoint, new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(40) });
        client.KeepAlive(s_pingInterval);
        return client;
    }
}
