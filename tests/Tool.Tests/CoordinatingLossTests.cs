using System.Globalization;
using System.Net;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>What <c>lock</c> and <c>elect</c> do when the lock is lost.</summary>
[Trait("Length", "long")]
public sealed class CoordinatingLossTests(Servers servers)
{
    private static readonly string[] s_commands = ["lock", "elect"];

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public Task Program_and_its_children_are_killed_when_the_lock_is_lost(ServerKind server) =>
        Task.WhenAll(s_commands.Select(async command =>
        {
            string path = $"/lost-{command}";
            using var folder = new TemporaryDirectory();
            var running = CoordinatingShell.RunAsync(servers[server], $$"""
                coordination {{command}} {{path}} --grace 1 -- bash -c 'trap "" TERM; sleep 300 & echo "$$ $!" >pids; wait'
                echo "exit code $?"
                for pid in $(cat pids); do grep -hs ^State "/proc/$pid/status" | grep -v zombie; done
                """, folder);
            await CoordinatingShell.ReadLineAsync(folder, "pids");
            await RemoveHolderAsync(servers[server], path);
            var run = await running;
            Assert.Equal("exit code 6\n", run.Text);
            Assert.Contains($"{path} was lost, and the program was stopped", run.Error);
        }));

    [Fact]
    public async Task Processes_that_are_started_during_the_grace_period_are_killed()
    {
        using var folder = new TemporaryDirectory();
        var running = CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            cat >worker <<'WORKER'
            trap 'sleep 300 & echo $! >>pids' TERM
            echo $$ >pids
            while true; do sleep 0.1; done
            WORKER
            # The tool is also the parent of a process that it has not started.
            {
              sleep 300 >/dev/null 2>&1 & echo $! >child
              exec coordination lock /orphans --grace 1 -- bash -c 'bash worker & wait'
            } &
            wait $!
            echo "exit code $?, processes $(wc -l <pids)"
            for pid in $(cat pids); do grep -hs ^State "/proc/$pid/status" | grep -v zombie; done
            kill $(cat child) && echo "the other one ran"
            """, folder);
        await CoordinatingShell.ReadLineAsync(folder, "pids");
        await RemoveHolderAsync(servers[ServerKind.Silo], "/orphans");
        Assert.Equal("exit code 6, processes 2\nthe other one ran\n", (await running).Text);
    }

    [Fact]
    public Task Next_holder_waits_until_a_killed_program_has_ended() =>
        Task.WhenAll(s_commands.Select(command => Timing.RepeatOnceAsync(() => ExpectDelayedSuccessorAsync(command))));

    [Fact]
    public async Task Waiting_without_a_server_is_no_held_lock()
    {
        string server = servers[ServerKind.Silo];
        await using var proxy = new TcpProxy(IPEndPoint.Parse(server));
        await CreateAsync(server, "/unknown", "/unknown/lock-0000000000");
        var waiting = ToolRun.RunAsync(proxy.EndPoint.ToString(), "lock", "/unknown", "--wait", "10", "--", "true");
        await WaitForContendersAsync(server, "/unknown", 2);
        proxy.Refuse();
        var run = await waiting;
        Assert.Equal(6, run.ExitCode);
        Assert.Contains("no server answers in time, so the lock /unknown was not acquired", run.Error);
    }

    [Fact]
    public async Task Program_is_stopped_when_the_session_has_ended()
    {
        await using var proxy = new TcpProxy(IPEndPoint.Parse(servers[ServerKind.ZooKeeper]));
        using var folder = new TemporaryDirectory();
        var running = CoordinatingShell.RunAsync(
            proxy.EndPoint.ToString(),
            "coordination lock /unreached -- bash -c 'trap \"echo stopped; exit\" TERM; echo >held; sleep 300 & wait'", folder);
        await CoordinatingShell.ReadLineAsync(folder, "held");
        proxy.Refuse();
        proxy.Cut();
        var run = await running;
        Assert.Equal("stopped\n", run.Text);
        Assert.Equal(6, run.ExitCode);
    }

    private async Task ExpectDelayedSuccessorAsync(string command)
    {
        string server = servers[ServerKind.Silo];
        string path = $"/overlap-{command}";
        using var folder = new TemporaryDirectory();
        var running = CoordinatingShell.RunAsync(server, $$"""
            coordination {{command}} {{path}} --grace 0 -- bash -c 'echo >held; exec sleep 300' &
            until [ -e held ]; do sleep 0.1; done
            coordination {{command}} {{path}} -- bash -c 'echo $EPOCHSECONDS'
            wait
            """, folder);
        await WaitForContendersAsync(server, path, 2);
        long lost = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await RemoveHolderAsync(server, path);
        long waited = long.Parse((await running).Text, CultureInfo.InvariantCulture) - lost;
        Assert.True(waited >= 4, $"the next holder began after {waited} s");
        Timing.ExpectAtMost(TimeSpan.FromSeconds(waited), TimeSpan.FromSeconds(50));
    }
}
