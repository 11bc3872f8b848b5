namespace Coordination.Tool.Tests;

/// <summary>What happens to the program of <c>lock</c>, <c>elect</c> and <c>cron</c> when the tool is killed.</summary>
[Trait("Length", "long")]
public sealed class CoordinatingKillTests(Servers servers)
{
    // The output of the script ends only when no process has it open, so the programs write elsewhere.
    private const string Functions = """
        runs() { grep -s ^State "/proc/$1/status" | grep -qv zombie; }
        await_file() { until [ -s "$1" ]; do sleep 0.1; done; }
        expect_ended() {
          for pid in $(cat pids); do
            for attempt in $(seq 200); do runs $pid && sleep 0.1; done
            if runs $pid; then echo "$pid runs"; kill -KILL $pid; else echo -n "ended "; fi
          done
        }
        """;

    [Theory]
    [InlineData("lock /killed-lock")]
    [InlineData("elect /killed-elect")]
    [InlineData("cron /killed-cron '* * * * * *'")]
    public async Task Program_and_all_its_descendants_end_with_the_tool(string command)
    {
        var run = await RunAsync($$"""
            cat >program <<'PROGRAM'
            trap '' TERM HUP
            sleep 300 & echo $! >>pids
            (env -i sleep 300 & echo $! >>pids)
            (setsid sleep 300 & echo $! >>pids)
            echo $$ | tee -a pids >ready
            wait
            PROGRAM
            {
              sleep 300 & echo $! >other
              exec coordination {{command}} -- bash program
            } >/dev/null 2>&1 &
            await_file ready
            kill -KILL $!
            expect_ended
            grep -q 'State.*sleeping' /proc/$(cat other)/status && echo "the other one runs"
            kill -KILL $(cat other)
            """);
        Assert.Equal("ended ended ended ended the other one runs\n", run.Text);
    }

    [Fact]
    public async Task Program_ends_when_two_nested_tools_are_killed_at_once()
    {
        var run = await RunAsync("""
            coordination lock /outer -- coordination lock /inner -- \
              sh -c 'echo $$ >pids; echo $PPID >ready; exec sleep 300' >/dev/null 2>&1 &
            await_file ready
            sleep 0.5
            kill -KILL $! $(cat ready)
            expect_ended
            """);
        Assert.Equal("ended ", run.Text);
    }

    // Without CAP_KILL, even root cannot signal the processes of another user, as an ordinary user cannot after sudo.
    [Fact]
    public async Task Lost_lock_reports_work_that_cannot_be_stopped()
    {
        SkipException.ThrowIf(!Environment.IsPrivilegedProcess, "needs root");
        var run = await RunAsync("""
            echo 'echo $$ >ready; exec setpriv --reuid 60001 sleep 300' >program
            setpriv --bounding-set -kill --inh-caps -kill coordination lock /unstoppable --grace 1 -- bash program >log 2>&1 &
            await_file ready
            until grep -q '^Uid:.60001' /proc/$(cat ready)/status; do sleep 0.1; done
            coordination rm -r --yes /unstoppable >&2
            wait $!
            runs $(cat ready) && tail -n 1 log
            kill -KILL $(cat ready)
            """);
        Assert.Contains("was lost, but bash, or a process that it has started, cannot be stopped and still runs", run.Text);
    }

    // The script behaves as su does, which needs root.
    [Fact]
    public async Task Work_in_another_session_ends_before_a_terminated_tool()
    {
        var run = await RunAsync("""
            cat >program <<'PROGRAM'
            trap 'exit 143' TERM
            setsid bash -c 'trap "sleep 1; touch stopped; exit" TERM; echo $$ >ready; while :; do sleep 0.1; done' &
            wait
            PROGRAM
            coordination lock /session -- bash program >/dev/null 2>&1 &
            await_file ready
            kill -TERM $!
            wait $!
            echo $? stopped*
            kill -KILL $(cat ready) 2>/dev/null
            """);
        Assert.Equal("143 stopped\n", run.Text);
    }

    [Fact]
    public async Task Descendant_of_an_ended_program_ends_with_the_process_group_of_the_tool()
    {
        var run = await RunAsync("""
            set -m
            coordination lock /killed-group -- bash -c 'set -m; sleep 300 & echo $! >pids' >output 2>&1 &
            set +m
            until grep -qs 'waiting for the processes' output; do sleep 0.1; done
            kill -KILL -- -$!
            expect_ended
            """);
        Assert.Equal("ended ", run.Text);
    }

    [Fact]
    public async Task Program_of_a_nested_lock_ends_with_the_outer_tool()
    {
        var run = await RunAsync("""
            coordination lock /killed-outer -- coordination lock /killed-inner -- \
              bash -c '(sleep 300 & echo $! >>pids); echo $$ $PPID | tee -a pids >ready; exec sleep 300' >/dev/null 2>&1 &
            await_file ready
            kill -KILL $!
            expect_ended
            """);
        Assert.Equal("ended ended ended ", run.Text);
    }

    [Fact]
    public async Task Normal_end_leaves_a_daemon_and_no_guard()
    {
        var run = await RunAsync("""
            cat >program <<'PROGRAM'
            setsid sleep 300 >/dev/null 2>&1 & echo $! >daemon
            grep -l "^PPid:.$PPID$" /proc/[0-9]*/status 2>/dev/null | cut -d/ -f3 >pids
            PROGRAM
            coordination lock /not-killed -- bash program
            expect_ended
            grep -q 'State.*sleeping' /proc/$(cat daemon)/status && echo "the daemon runs"
            kill -KILL $(cat daemon)
            """);
        // The children of the tool were the guard and the program.
        Assert.Equal("ended ended the daemon runs\n", run.Text);
    }

    private Task<ToolRun> RunAsync(string script) => CoordinatingShell.RunAsync(servers[ServerKind.Silo], $"{Functions}\n{script}");
}
