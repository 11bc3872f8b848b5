using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace Coordination.Cluster.Tests.Sharing;

[Trait("Length", "long")]
public sealed class RestrictionTests
{
#pragma warning disable CA5350 // ZooKeeper's digests use SHA-1.
    private static readonly string[] s_superuser =
        ["--super-digest", $"super:{Convert.ToBase64String(SHA1.HashData("super:pw"u8))}"];
#pragma warning restore CA5350

    private static readonly ConnectParameters s_short = new() { SessionTimeout = TimeSpan.FromSeconds(4) };

    [Theory]
    [AllModes]
    public async Task Blocked_sessions_expire_on_all_silos_but_the_superuser_stays(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with
        {
            Silos = mode switch { ClusterMode.Standalone => 1, ClusterMode.Ensemble => 3, _ => 2 },
            NeedsNewProcesses = true,
            Arguments = static _ => s_superuser,
        });
        var (first, last) = (cluster.Silos[0], cluster.Silos[^1]);
        await using var super = await cluster.ConnectAsync(0);
        await super.AuthenticateAsync("digest", "super:pw");
        super.KeepAlive(TimeSpan.FromSeconds(1));
        await using var holder = await cluster.ConnectAsync(cluster.Silos.Count - 1, s_short);
        await holder.CreateAsync("/lock", null, CreateMode.Ephemeral);
        holder.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.Equal(5, (await ToolRun.RunAsync(first.HostAndPort, "restrict", "127.0.0.1", "--block", "--for", "1h")).ExitCode);

        await RestrictAsync(first, "127.0.0.1:54321", "--block", "--for", "1h");

        await Wait.ForAsync(holder.Ended);
        Assert.Contains("rejects ip:127.0.0.1", (await ToolRun.RunAsync(first.HostAndPort, "top", "--digest", "super:pw")).Error);
        // A client that keeps trying does not keep its lock.
        await Wait.UntilAsync(async () =>
            await Record.ExceptionAsync(() => cluster.MoveAsync(holder, cluster.Silos.Count - 1)) is SessionExpiredException);
        await super.SyncAsync("/");
        Assert.Equal(ErrorCode.NoNode, (await super.ExistsAsync("/lock")).Error);
        await using (var again = await cluster.ConnectAsync(0))
            await Assert.ThrowsAsync<ConnectionLostException>(() => again.ExistsAsync("/"));
        Assert.Equal("ip:127.0.0.1", $"{JsonNode.Parse(await RestrictAsync(last, "-o", "json"))![0]!["client"]}");

        await RestrictAsync(last, "ip:127.0.0.1", "--lift");
        await using var lifted = await cluster.ConnectAsync(cluster.Silos.Count - 1);
        Assert.True((await lifted.ExistsAsync("/")).IsOk);
        await first.ExpectOutputAsync("operation=blockClient\tclient=ip:127.0.0.1\tseconds=3600\tresult=failure");
        await first.ExpectOutputAsync("operation=blockClient\tclient=ip:127.0.0.1\tseconds=3600\tresult=success");
    }

    [SiloFact]
    public async Task Limit_delays_requests_without_an_error_and_ends_by_itself()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { NeedsNewProcess = true, Arguments = s_superuser });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await RestrictAsync(silo, "127.0.0.1", "--rate", "100", "--for", "1h");

        var watch = Stopwatch.StartNew();
        await ReadAsync(400);
        Assert.True(watch.Elapsed >= TimeSpan.FromSeconds(2.5), $"{watch.Elapsed}");
        Assert.Contains("an operator has limited it", await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout));

        await RestrictAsync(silo, "127.0.0.1", "--rate", "1", "--for", "2s");
        await ReadAsync(1000);
        Assert.Empty(JsonNode.Parse(await RestrictAsync(silo, "-o", "json"))!.AsArray());

        async Task ReadAsync(int count) => Assert.All(
            await Wait.ForAsync(Task.WhenAll(Enumerable.Range(0, count).Select(_ => client.ExistsAsync("/")))),
            static reply => Assert.True(reply.IsOk));
    }

    [SiloFact]
    public async Task Delayed_requests_of_a_silent_client_do_not_keep_its_lock()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { NeedsNewProcess = true, Arguments = s_superuser });
        await using var super = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await super.AuthenticateAsync("digest", "super:pw");
        await RestrictAsync(silo, "127.0.0.1", "--rate", "1", "--for", "1h");
        await using var silent = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint, s_short);
        await silent.CreateAsync("/lock", null, CreateMode.Ephemeral);

        // They would take a quarter of an hour.
        var reads = Enumerable.Range(0, 2000).Select(_ => silent.ExistsAsync("/")).ToList();

        var waited = await Wait.UntilAsync(async () => !(await super.ExistsAsync("/lock")).IsOk, Wait.Timeout, () => silo.Output);
        Assert.True(waited >= 2 * s_short.SessionTimeout, $"{waited}");
        await Assert.ThrowsAsync<ConnectionLostException>(() => Task.WhenAll(reads));
    }

    [SiloFact]
    public async Task Mistakes_are_rejected_with_their_cause()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { NeedsNewProcess = true });
        foreach (var (arguments, cause) in ((string, string)[])
        [
            ("10.0.0.1 --lift", "is not restricted"),
            ("digest:alice --block --for 1m", "is not a client"), ("10.7 --block --for 1m", "is not a client"),
            ("10.0.0.1 --block", "say how long"), ("10.0.0.1 --for 1m", "give one of"), ("--block", "the client is missing"),
            ("10.0.0.1 --rate 0 --for 1m", "--rate needs a number"),
        ])
        {
            var run = await ToolRun.RunAsync(silo.HostAndPort, ["restrict", .. arguments.Split(' ')]);
            Assert.NotEqual(0, run.ExitCode);
            Assert.Contains(cause, run.Error);
        }
    }

    [SiloFact]
    public async Task Address_with_a_port_causes_a_warning_that_names_end_session()
    {
        await using var silo = await SiloProcess.StartAsync();
        foreach (var (client, warns) in (ValueTuple<string, bool>[])
        [
            ("10.0.0.7:4711", true), ("ip:[fd00::7]:4711", true), ("10.0.0.7", false), ("fd00::7:4711", false), ("sasl:a:1", false),
        ])
        {
            var run = await ToolRun.RunAsync(silo.HostAndPort, "restrict", client, "--rate", "5", "--for", "1m");
            Assert.True(run.ExitCode == 0, run.Error);
            Assert.Matches(warns ? "warning: the port is ignored.*end-session" : "^$", run.Error);
        }
    }

    private static async Task<string> RestrictAsync(SiloProcess silo, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(silo.HostAndPort, ["restrict", .. arguments, "--digest", "super:pw"]);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Text;
    }
}
