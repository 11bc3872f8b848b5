namespace Coordination.Tool.Tests;

/// <summary>How <c>lock</c> and <c>elect</c> start a program, and how long they hold.</summary>
[Trait("Length", "long")]
public sealed class CoordinatingJobTests(Servers servers)
{
    // A worker that needs the test's permission to end, also after SIGTERM.
    private const string Setup = """
        cat >worker <<'WORKER'
        trap 'touch terminated' TERM
        touch started
        until [ -e finish ] || [ ! -e worker ]; do sleep 0.1; done
        WORKER
        await() { until "$@"; do sleep 0.1; done; }

        """;

    [Theory]
    [InlineData("lock")]
    [InlineData("elect")]
    public async Task Hold_lasts_until_the_command_of_a_terminated_script_has_ended(string command)
    {
        var run = await RunAsync($$"""
            coordination {{command}} /outlived-{{command}} --wait forever -- sh -c 'bash worker; echo never' 2>errors &
            await test -e started
            kill $!
            await test -e terminated
            await grep -q 'sh has ended; waiting for the processes' errors
            coordination leaders /outlived-{{command}} 2>/dev/null | grep -c holds
            touch finish
            wait $!
            echo "exit code $?"
            """);
        Assert.Equal("1\nexit code 143\n", run.Text);
    }

    [Fact]
    public async Task Lock_waits_for_background_processes_and_passes_signals_on_to_them()
    {
        var run = await RunAsync("""
            coordination lock /background -- sh -c 'bash worker & exit 7' 2>errors &
            await test -e started
            await grep -q 'sh has ended' errors
            coordination lock /background --wait 0 -- echo never
            kill $!
            await test -e terminated
            touch finish
            wait $!
            echo "exit code $?"
            """);
        Assert.Equal("exit code 7\n", run.Text);
    }

    [Fact]
    public async Task Lock_does_not_wait_for_daemons_and_earlier_children()
    {
        var run = await RunAsync("""
            (bash worker & exec coordination lock /daemon -- sh -c 'setsid bash worker & exit 7')
            echo "exit code $?"
            touch finish
            """);
        Assert.Equal("exit code 7\n", run.Text);
    }

    [Fact]
    public async Task Orphans_do_not_stay_as_zombies()
    {
        var run = await RunAsync("""
            coordination lock /zombies -- sh -c '(true & echo $! >orphan); while [ -e /proc/$(cat orphan) ]; do sleep 0.1; done'
            echo "exit code $?"
            """);
        Assert.Equal("exit code 0\n", run.Text);
    }

    [Fact]
    public async Task Program_starts_as_with_env()
    {
        var run = await RunAsync("""
            bytes=$'\xd6\xd0'
            mkdir bin folder
            echo 'echo "$0 $1"' | tee plain "bin/$bytes" >data
            echo '#!/missing' >orphaned
            chmod +x plain orphaned bin/*
            export NAME=$bytes PATH=$PATH:bin
            all() {
              "$@" grep -E '^Sig(Ign|Blk)' /proc/self/status
              "$@" sh -c 'printf "%s|" "$@" "$NAME"' sh "$bytes" '' $'\xff' -- -h @data | od -An -tx1
              "$@" cat /proc/self/cmdline | od -An -c
              "$@" sh -c 'cat <&5' 5<data
              for program in ./plain "$bytes" ./data ./folder ./orphaned; do "$@" "$program" one; echo "exit code $?"; done
            }
            trap '' HUP
            # The shell inherits from .NET that it ignores SIGPIPE.
            all env --default-signal=PIPE >expected
            all coordination lock /like-env -- >found
            # .NET cannot delete a file with such a name.
            rm -r bin
            diff -a expected found && grep -c 'exit code 0' found
            """);
        Assert.Equal("2\n", run.Text);
    }

    [Fact]
    public Task Program_of_the_interactive_shell_gets_a_terminal_with_echo() => TerminalShell.RunAsync(servers[ServerKind.Silo], """
        export XDG_DATA_HOME=$PWD/data
        terminal new-session -d -x 100 -y 40 'coordination shell'; expect '^coordination>$'
        text "lock /echo -- sh -c 'echo begun; read line; echo got \$line'"; key Enter; expect '^begun$'
        text typed; key Enter; expect '^got typed$'; expect '^coordination>$'
        text 'stat /ech'; key Tab; expect '> stat /echo$'
        """);

    private Task<ToolRun> RunAsync(string script) => CoordinatingShell.RunAsync(servers[ServerKind.Silo], Setup + script);
}
