using System.Globalization;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Ctrl-C during commands that take several transactions, or that change an ensemble.</summary>
[Trait("Length", "long")]
public sealed class DataInterruptionTests(Servers servers)
{
    private const OperationCode Ensemble = (OperationCode)7008;

    private string Server => servers[ServerKind.ZooKeeper];

    [Theory]
    [InlineData("cp", "/cp-from /cp-to")]
    [InlineData("mv", "/mv-from /mv-to --accept-loss")]
    [InlineData("mirror", "/mirror-from /mirror-to --yes")]
    [InlineData("import", "- <<<'/import-to: import-from\n/import-to/a: a'")]
    public async Task Ctrl_C_after_the_first_write_lets_a_copy_finish(string command, string arguments)
    {
        await CreateAsync(Server, $"/{command}-from", $"/{command}-from/a");
        Expect(0, await InterruptAsync($"{command} {arguments}", IsCreate));
        Assert.Equal($"/{command}-to {command}-from\n/{command}-to/a a\n", await ReadAsync(Server, $"/{command}-to"));
    }

    [Fact]
    public async Task Ctrl_C_after_the_first_transaction_lets_a_deletion_finish()
    {
        string parent = $"/doomed/{new string('x', 300_000)}";
        await CreateAsync(Server, "/doomed", parent, $"{parent}/a", $"{parent}/b", $"{parent}/c");
        Expect(0, await InterruptAsync("rm -r /doomed --yes", static request => request.Operation == OperationCode.Multi));
        Assert.Empty(await ReadAsync(Server, "/doomed"));
    }

    [Fact]
    public async Task Ctrl_C_before_the_first_write_changes_nothing()
    {
        await CreateAsync(Server, "/early-from");
        Expect(130, await InterruptAsync(
            "mv /early-from /early-to --accept-loss",
            static request => request.Operation == OperationCode.GetAcl && !request.Has("/zookeeper/quota")));
        Assert.Empty(await ReadAsync(Server, "/early-to"));
    }

    [Fact]
    public async Task Second_Ctrl_C_stops_a_copy()
    {
        await CreateAsync(Server, "/twice-from", "/twice-from/a");
        Expect(130, await InterruptAsync("mv /twice-from /twice-to --accept-loss", IsCreate, signals: 2));
        Assert.Equal("/twice-from twice-from\n/twice-from/a a\n", await ReadAsync(Server, "/twice-from"));
    }

    [Fact]
    public async Task Advised_status_shows_whether_a_change_of_the_ensemble_was_made()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 1 });
        string server = ensemble.Silos[0].HostAndPort;
        string added = $"127.0.0.1:{FreePort.Take()}";
        // The tool does not send the silo's login to a relay by itself.
        string login = $"--digest={ensemble.Silos[0].LocalLogin}";
        int requests = 0;
        await using var relay = new RequestRelay(server, request =>
            IsEnsemble(request) && Interlocked.Increment(ref requests) == 1 ? throw new IOException("lost") : Task.CompletedTask);
        var lost = await ToolRun.RunAsync(relay.Address, "ensemble", "add", $"2{ensemble.LineOf(0)[1..]}", login);
        Assert.DoesNotMatch("(?m)^ *2 ", await FollowAsync(lost));

        await using var proxy = new TcpProxy(ensemble.Silos[0].ClientEndPoint);
        await using var vanishing = new RequestRelay($"{proxy.EndPoint}", request =>
        {
            if (IsEnsemble(request))
                proxy.Refuse();
            return Task.CompletedTask;
        });
        var unanswered = await ToolRun.RunAsync(vanishing.Address, "ensemble", "add", $"2={added}:observer", login);
        Assert.DoesNotMatch("(?m)^ *2 ", await FollowAsync(unanswered));

        await PastTesting.RunAsync(0, server, "ensemble", "add", $"2={added}:observer");
        string[] commands = [$"add 2={added}:observer", $"resize {ensemble.LineOf(0)},2={added}:observer"];
        foreach (string command in commands)
        {
            var interrupted = await InterruptAsync($"ensemble {command} {login}", IsEnsemble, server: server);
            Expect(130, interrupted);
            Assert.Matches($"(?m)^ *2 .*{added}", await FollowAsync(interrupted));
        }

        static bool IsEnsemble(RequestRelay.Request request) => request.Operation == Ensemble;

        async Task<string> FollowAsync(ToolRun run)
        {
            Assert.Contains("may have been made. See 'coordination ", run.Error);
            string[] advised = run.Error.Split("See 'coordination ")[1].Split('\'')[0].Split(' ');
            string status = (await ToolRun.RunAsync(server, advised)).Text;
            Assert.Matches("(?m)^ *1 .*leader", status);
            return status;
        }
    }

    private static bool IsCreate(RequestRelay.Request request) => request.Operation is OperationCode.Create or OperationCode.Create2;

    // Holds a request back until the tool has reacted to each signal with a message.
    private async Task<ToolRun> InterruptAsync(
        string command, Func<RequestRelay.Request, bool> isHeld, int signals = 1, string? server = null)
    {
        using var folder = new TemporaryDirectory();
        string errors = folder.Combine("errors");
        await using var relay = new RequestRelay(server ?? Server, async request =>
        {
            for (; signals > 0 && isHeld(request); signals--)
            {
                long length = new FileInfo(errors).Length;
                string process = await File.ReadAllTextAsync(folder.Combine("pid"));
                UnixSignal.Send(int.Parse(process, CultureInfo.InvariantCulture), UnixSignal.Interrupt);
                await Wait.UntilAsync(() => new FileInfo(errors).Length > length);
            }
        });
        var run = await ToolRun.RunShellAsync(
            relay.Address, $"cd {folder.Path}; echo $$ >pid; exec {ToolRun.CommandLine} {command} 2>errors");
        run = run with { Error = await File.ReadAllTextAsync(errors) };
        Assert.True(signals == 0, $"no request was held: {run.Error}");
        return run;
    }
}
