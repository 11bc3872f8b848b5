using System.Net;
using Coordination.Client.Tests.Networks;
using Coordination.Client.Tests.ThroughGrains;

namespace Coordination.Client.Tests;

/// <summary>One server of each kind, shared by the tests that do not stop it.</summary>
public sealed class Servers : IAsyncLifetime
{
    private readonly Dictionary<ServerKind, SiloProcess> _processes = [];
    private SiloInProcess? _silo;
    private Task<OrleansClient>? _orleans;
    private SkipException? _zooKeeperIsMissing;

    /// <summary>A timeout for operations that are fast on an idle machine.</summary>
    public static TimeSpan Soon { get; } = TimeSpan.FromSeconds(60);

    public SiloProcess this[ServerKind kind] =>
        kind == ServerKind.ZooKeeper && _zooKeeperIsMissing is { } missing ? throw missing : _processes[kind];

    /// <summary>The silo of <see cref="ServerKind.Grains"/>.</summary>
    internal SiloInProcess Silo => _silo ?? throw new InvalidOperationException("it was not started");

    /// <summary>The gateway of <see cref="ServerKind.Silo"/>.</summary>
    public IPEndPoint Gateway { get; } = new(IPAddress.Loopback, FreePort.Take());

    /// <summary>Returns a shared client of <see cref="Gateway"/>.</summary>
    internal Task<OrleansClient> GetOrleansClientAsync() => _orleans ??= OrleansClient.ConnectAsync(Gateway);

    /// <summary>The address of a server's client port.</summary>
    public IPEndPoint EndPoint(ServerKind kind) => kind == ServerKind.Grains ? Silo.ClientEndPoint : this[kind].ClientEndPoint;

    /// <summary>A connection to a server that a test can interrupt.</summary>
    public TestNetwork Network(ServerKind kind) =>
        kind == ServerKind.Grains ? new GrainNetwork(Silo) : new TcpNetwork(EndPoint(kind));

    /// <summary>Starts a separate server for a test.</summary>
    public static Task<SiloProcess> StartAsync(ServerKind kind, TimeSpan? tickTime = null, params string[] arguments) =>
        SiloProcess.StartAsync(Options(kind, tickTime) with { Arguments = arguments });

    public async ValueTask InitializeAsync()
    {
        var silo = StartAsync(ServerKind.Silo, null, "--gateway-port", $"{Gateway.Port}");
        _silo = await SiloInProcess.StartAsync(FreePort.Take());
        try
        {
            _processes[ServerKind.ZooKeeper] = await StartAsync(ServerKind.ZooKeeper);
        }
        catch (SkipException missing)
        {
            // Only the tests that use ZooKeeper are skipped.
            _zooKeeperIsMissing = missing;
        }
        _processes[ServerKind.Silo] = await silo;
    }

    public async ValueTask DisposeAsync()
    {
        if (_orleans is { IsCompletedSuccessfully: true })
            await (await _orleans).DisposeAsync();
        foreach (var process in _processes.Values)
            await process.DisposeAsync();
        if (_silo is not null)
            await _silo.DisposeAsync();
    }

    // These tests do not depend on durability.
    private static SiloOptions Options(ServerKind kind, TimeSpan? tickTime) => kind == ServerKind.Silo
        ? new SiloOptions { TickTime = tickTime }
        : new SiloOptions
        {
            Command = ApacheZooKeeper.Command,
            TickTime = tickTime ?? TimeSpan.FromSeconds(2),
            Environment = new Dictionary<string, string> { ["JAVA_TOOL_OPTIONS"] = "-Dzookeeper.forceSync=no" },
        };
}
