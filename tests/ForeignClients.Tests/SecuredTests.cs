using Coordination.ForeignClients.Tests.Java;
using Coordination.ForeignClients.Tests.Kazoo;

namespace Coordination.ForeignClients.Tests;

/// <summary>The scenarios of kazoo and Curator over TLS, with a required login.</summary>
[Trait("Length", "long")]
public sealed class SecuredTests(SecuredTests.Server server, ITestOutputHelper output) : IClassFixture<SecuredTests.Server>
{
    private static readonly TimeSpan s_tickTime = TimeSpan.FromSeconds(2);

    // The first two use a plain socket instead of kazoo. The third needs clients without a common identity.
    private static readonly string[] s_leftOut = ["last_ping", "reattach_after_connection_loss", "access_control"];

    public static TheoryData<string> KazooScenarios =>
    [
        .. from folder in (string[])["recipes", "scheduler", "sessions"]
           from name in Scenario.NamesIn(folder).Except(s_leftOut)
           select $"{folder}/{name}",
        "tls/frames_sent_together",
    ];

    public static TheoryData<string> CuratorScenarios => [.. CuratorTests.ListScenarios()];

    [Theory(Timeout = 420_000)]
    [MemberData(nameof(KazooScenarios))]
    public async Task Scenario_of_kazoo_holds(string scenario)
    {
        string[] parts = scenario.Split('/');
        output.WriteLine(await Scenario.RunAsync(parts[0], parts[1], server.Port.HostAndPort, s_tickTime, server.Port.Environment));
    }

    [Theory(Timeout = 600_000)]
    [MemberData(nameof(CuratorScenarios))]
    public async Task Scenario_of_Curator_holds(string scenario)
    {
        string written = await JavaPrograms.RunAsync(
            scenario, [server.Port.HostAndPort], CuratorTests.MaxDuration, server.Process, server.Port.Environment);
        output.WriteLine(written);
        Assert.Contains("holds\n", written);
    }

    public sealed class Server : IAsyncLifetime
    {
        public SecuredPort Port { get; } = new();

        public SiloProcess Process { get; private set; } = null!;

        // The long timeout is that of frames_sent_together.py.
        public async ValueTask InitializeAsync() => Process = await SiloProcess.StartAsync(new SiloOptions
        {
            TickTime = s_tickTime,
            Arguments = [.. Port.TlsArguments, .. Port.LoginArguments, "--max-session-timeout", "600000"],
        });

        public async ValueTask DisposeAsync()
        {
            if (Process is not null)
                await Process.DisposeAsync();
            Port.Dispose();
        }
    }
}
