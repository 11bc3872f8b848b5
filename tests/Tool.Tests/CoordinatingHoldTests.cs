using System.Globalization;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Programs that run while <c>lock</c> or <c>elect</c> holds or waits.</summary>
[Trait("Length", "long")]
public sealed class CoordinatingHoldTests(Servers servers)
{
    [Fact]
    public async Task Program_receives_the_signals_of_the_tool()
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            coordination lock /signals -- bash -c '
              for signal in HUP USR1 USR2; do trap "echo $signal >>got" $signal; done
              trap "exit 9" TERM
              echo ready >>got
              while true; do sleep 0.1; done' &
            expect() { until [ "$(tail -n 1 got 2>/dev/null)" = "$1" ]; do sleep 0.1; done; }
            expect ready
            for signal in HUP USR1 USR2; do kill -$signal $!; expect $signal; done
            kill -TERM $!
            wait $!
            echo "exit code $?"
            coordination lock /signals --wait 0 -- echo "released"
            """);
        Assert.Equal("exit code 9\nreleased\n", run.Text);
    }

    [Fact]
    public async Task Program_receives_ctrl_c_of_the_terminal_once()
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            cat >program <<'PROGRAM'
            trap 'echo got | tee -a signals' INT
            echo ready >ready
            until [ -s signals ]; do sleep 0.1; done
            # A second signal would arrive meanwhile.
            for i in 1 2 3 4 5; do sleep 0.1; done
            touch ended
            exit 7
            PROGRAM
            { until [ -s ready ]; do sleep 0.1; done; printf '\003'; until [ -e ended ]; do sleep 0.1; done; } |
              SHELL=/bin/bash script --quiet --return --command 'coordination lock /terminal -- bash program' /dev/null
            echo "exit code $?"
            """);
        Assert.Equal(2, run.Text.Split("got").Length);
        Assert.Contains("exit code 7", run.Text);
    }

    [Fact]
    public async Task Waiting_for_a_lock_ends_by_a_signal()
    {
        string server = servers[ServerKind.ZooKeeper];
        await CreateAsync(server, "/waiting", "/waiting/_c_0-lock-0000000000");
        using var folder = new TemporaryDirectory();
        var running = CoordinatingShell.RunAsync(server, """
            coordination lock /waiting -- echo never &
            echo $! >pid
            wait $!
            echo "exit code $?"
            """, folder);
        string pid = await CoordinatingShell.ReadLineAsync(folder, "pid");
        await WaitForContendersAsync(server, "/waiting", 2);
        UnixSignal.Send(int.Parse(pid, CultureInfo.InvariantCulture), UnixSignal.Terminate);
        Assert.Equal("exit code 143\n", (await running).Text);
        Assert.DoesNotContain("-lock-0000000001", await ReadAsync(server, "/waiting"));
    }

    [Theory]
    [InlineData(2, "lock", "/", "--", "true")]
    [InlineData(2, "lock", "/a")]
    [InlineData(2, "lock", "/a", "--grace", "-1", "--", "true")]
    [InlineData(2, "elect", "/a", "--wait", "0", "--", "true")]
    [InlineData(126, "lock", "/a", "--", "/etc/passwd")]
    [InlineData(127, "lock", "/a", "--", "no-such-program")]
    public async Task Errors_have_exit_codes(int exitCode, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(servers[ServerKind.Silo], arguments);
        Assert.True(run.ExitCode == exitCode, $"exit code {run.ExitCode} instead of {exitCode}: {run.Error}");
        Assert.StartsWith("coordination: ", run.Error);
    }
}
