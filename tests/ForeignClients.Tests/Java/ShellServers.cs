namespace Coordination.ForeignClients.Tests.Java;

/// <summary>The server under test, and Apache ZooKeeper beside it, both new and with the same history.</summary>
public sealed class ShellServers : SkippableFixture
{
    private static readonly Dictionary<string, string> s_enforcesQuotas = new() { ["COORDINATION_ENFORCE_QUOTA"] = "true" };

    private SiloProcess? _underTest;
    private SiloProcess? _zooKeeper;

    public SiloProcess UnderTest => Started(_underTest);

    public SiloProcess ZooKeeper => Started(_zooKeeper);

    protected override async Task StartAsync()
    {
        // The tests' ZooKeeper has this setting, too. Without it, a silo answers with an error that older clients know.
        _underTest = await SiloProcess.StartAsync(new SiloOptions { Environment = s_enforcesQuotas });
        _zooKeeper = await SiloProcess.StartAsync(new SiloOptions
        {
            Command = ApacheZooKeeper.Command,
            TickTime = TimeSpan.FromSeconds(2),
        });
    }

    public override async ValueTask DisposeAsync()
    {
        if (_underTest is not null)
            await _underTest.DisposeAsync();
        if (_zooKeeper is not null)
            await _zooKeeper.DisposeAsync();
    }
}
