using System.Text.Json;
using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Tool.Tests;

/// <summary><c>cron</c>, <c>ticks</c>, <c>jobs</c>, <c>job</c>, <c>dead-letters</c> and <c>partitions</c>.</summary>
[Trait("Length", "long")]
public sealed class CoordinatingCronTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Two_commands_run_each_tick_once(ServerKind server)
    {
        var run = await CoordinatingShell.RunAsync(servers[server], """
            touch ticks
            for name in a b; do
              coordination cron /cron/each '* * * * * *' --name $name --missed all -- sh -c '
                echo "$COORDINATION_TICK $COORDINATION_FENCING_TOKEN $COORDINATION_ATTEMPT" >>ticks; exit 3' &
            done
            until [ "$(wc -l <ticks)" -ge 4 ]; do sleep 0.1; done
            head -n 4 ticks
            coordination jobs /cron/each -o json >jobs
            kill $(jobs -p); wait
            cat jobs
            """);
        string[] lines = run.Text.Split('\n', 5);
        var ticks = lines[..4].Select(static line => line.Split(' '))
            .Select(static words => (Time: DateTimeOffset.Parse(words[0], null), Token: long.Parse(words[1], null), words[2]))
                .ToList();
        Assert.All(ticks.Zip(ticks.Skip(1)), static pair => Assert.Equal(
            (TimeSpan.FromSeconds(1), true, "1"),
            (pair.Second.Time - pair.First.Time, pair.Second.Token > pair.First.Token, pair.First.Item3)));
        var job = Assert.Single(JsonDocument.Parse(lines[4]).RootElement.EnumerateArray());
        Assert.Equal("* * * * * * UTC", job.GetProperty("schedule").GetString());
        var last = job.GetProperty("last");
        Assert.Equal(("failed", "exit code 3"), (last.GetProperty("outcome").GetString(), last.GetProperty("message").GetString()));
        Assert.True(job.GetProperty("next").GetDateTimeOffset() > last.GetProperty("tick").GetDateTimeOffset());
        Assert.Contains("failed: exit code 3", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Terminated_command_leaves_its_tick_to_the_next_one()
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            for name in a b; do
              coordination cron /cron/stop '* * * * * *' --name $name -- sh -c '
                echo "$COORDINATION_TICK $COORDINATION_ATTEMPT" >'$name'; exec sleep 300' &
              until [ -s $name ]; do sleep 0.1; done
              coordination jobs /cron/stop | tail -n 1 | grep -o " $name .*running" | sed 's/  .*  / /'
              kill $!; wait $!; echo "exit code $?"
            done
            coordination jobs /cron/stop | grep -o 'waits for a takeover'
            sed 's/1$/2/' a | cmp - b
            """);
        Assert.Equal((" a running\nexit code 143\n b running\nexit code 143\nwaits for a takeover\n", ""), (run.Text, run.Error));
    }

    [Fact]
    public async Task Program_is_stopped_when_its_claim_is_lost()
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            coordination cron /cron/lost '* * * * * *' --grace 1 -- bash -c '
              trap "echo stopped >>log; exit" TERM; echo "attempt $COORDINATION_ATTEMPT" >>log; while true; do sleep 0.1; done' &
            until [ -s log ]; do sleep 0.1; done
            coordination rm "/cron/lost/$(coordination ls /cron/lost | grep claim-)" >/dev/null
            until grep -q 'attempt 2' log; do sleep 0.1; done
            cat log
            kill $!; wait
            """);
        Assert.Equal("attempt 1\nstopped\nattempt 2\n", run.Text);
        Assert.Contains("lost the claim", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Days_are_marked_filled_forced_and_run_with_dependents()
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            start() {
              coordination cron /days/$1 "0 $2 * * *" --time-zone Asia/Shanghai --end 2025-01-01 "${@:3}" -- sh -c '
                echo "$0 $COORDINATION_TICK" >>log' $1 2>/dev/null &
              until coordination job periods /days/$1 >/dev/null 2>&1; do sleep 0.1; done
            }
            lines() { until [ "$(wc -l <log)" -ge $1 ]; do sleep 0.1; done; }
            touch log; start a 1; start b 2 --depends-on a
            coordination job mark /days/a 2024-03-02 2024-03-02
            coordination job periods /days/a | tail -n 1 | tr -s ' '
            coordination job fill /days/b 2024-03-01 2024-03-02; lines 1
            coordination job force /days/b 2024-02-29T18:00:00Z >/dev/null; lines 2
            coordination job rerun /days/a 2024-03-01T17:00:00Z --dependents --below /days; lines 4
            kill $(jobs -p); wait; cut -c1-15 log
            coordination job fill /days/a 2023-01-01 2023-12-31 >/dev/null
            """);
        Assert.Equal(
            """
            marked 2024-03-01T17:00:00.000Z until 2024-03-02T17:00:00.000Z
            2024-03-01T17:00:00.000Z 2024-03-02T17:00:00.000Z succeeded
            requested 2024-02-29T16:00:00.000Z to 2024-03-02T15:59:59.999Z
            requested 2024-03-01T17:00:00.000Z of /days/a
            requested 2024-03-01T18:00:00.000Z of /days/b
            b 2024-03-01T18
            b 2024-02-29T18
            a 2024-03-01T17
            b 2024-03-01T18

            """,
            run.Text);
        Assert.Contains("the range has 365 ticks", run.Error, StringComparison.Ordinal);
        await TerminalShell.RunAsync(servers[ServerKind.Silo], """
            terminal new-session -d -x 100 -y 40 'coordination job fill /days/a 2022-01-01 2022-12-31; sleep 60'
            expect 'Run all of them'; text n; key Enter; expect 'nothing was changed'
            """);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Job_is_filled_retried_paused_and_cancelled(ServerKind server)
    {
        var run = await CoordinatingShell.RunAsync(servers[server], """
            until_shown() { until coordination "${@:2}" 2>/dev/null | grep -q "$1"; do sleep 0.1; done; }
            coordination cron /ops/a @yearly --retries 1 --retry-delay 0 --slots /ops/slots --end 2021-01-01 -- sh -c '
              echo "$COORDINATION_TICK $COORDINATION_RUN $COORDINATION_ATTEMPT" >>log; [ $COORDINATION_RUN -lt 3 ] && exit 7
              exec sleep 300' 2>/dev/null &
            until_shown /ops/a jobs /ops
            coordination job fill /ops/a 2019-06-01 2024-01-01
            until_shown '^2021.*failed: exit code 7' job results /ops/a
            coordination jobs /ops --check >/dev/null; echo "check $?"
            coordination job pause /ops/a
            coordination jobs /ops --check | wc -l
            coordination job rerun /ops/a 2020-01-01T00:00:00.000Z -o json | grep -c '"first": "2020'
            until [ "$(wc -l <log)" -ge 5 ]; do sleep 0.1; done
            coordination job cancel /ops/a ''; echo "empty $?"
            coordination job cancel /ops/a
            until_shown '^2020.* 3 .*cancelled by an operator' job results /ops/a
            coordination job rerun /ops/a 2001-01-01; echo "unknown $?"
            coordination job run /ops; echo "no job $?"
            kill $!; wait; cut -c1-4,25- log
            """);
        Assert.Equal(
            "requested 2019-06-01T00:00:00.000Z to 2024-01-01T23:59:59.999Z\ncheck 4\n1\n1\nempty 2\nunknown 4\nno job 4\n"
            + "2020 1 1\n2020 1 2\n2021 2 1\n2021 2 2\n2020 3 1\n",
            run.Text);
        Assert.Contains("/ops is not a job", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Output_shows_skipped_ticks_and_suggests_commands()
    {
        await using var client = await CoordinationClient.ConnectAsync(servers[ServerKind.Silo]);
        var (daily, tick) = (JobSchedule.Every(TimeSpan.FromDays(1)), new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await Assert.ThrowsAsync<IOException>(
            () => new DistributedJob(client, "/hints/failed", daily).RunTickAsync(tick, static (_, _) => throw new IOException()));
        await new DistributedJob(client, "/hints/late", daily).RunTickAsync(tick, static (_, _) => Task.CompletedTask);
        var options = new DistributedJobOptions { MissedTicks = MissedTickPolicy.Skip, EndAt = tick.AddDays(7) };
        var skipping = new DistributedJob(client, "/hints/skipping", daily, options);
        await skipping.RunTickAsync(tick, static (_, _) => Task.CompletedTask);
        using var stop = new CancellationTokenSource();
        var running = skipping.RunAsync(static (_, _) => Task.CompletedTask, stop.Token);
        await Wait.UntilAsync(async () => (await skipping.GetResultsAsync()).Count == 2);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await new DistributedQueue(client, "/queues/hinted/queue", "/queues/hinted/claims").PutAsync("a"u8.ToArray());
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            coordination dead-letters hinted
            coordination job run /hints/failed
            coordination jobs /hints
            """);
        Assert.Contains("try /queues/hinted/queue", run.Error, StringComparison.Ordinal);
        Assert.Contains("job rerun /hints/failed 2024-01-01T00:00:00.000Z --dependents", run.Error, StringComparison.Ordinal);
        Assert.Contains(" overdue; last run succeeded", run.Text, StringComparison.Ordinal);
        Assert.Contains("skipped the ticks since 2024-01-02T00:00:00.000Z; last run succeeded", run.Text, StringComparison.Ordinal);

        string advised = run.Error.Split("use: ")[1].Split('\n')[0];
        await CoordinatingShell.RunAsync(servers[ServerKind.Silo], advised);
        using var end = new CancellationTokenSource();
        var repaired = new DistributedJob(client, "/hints/failed", daily, new() { EndAt = tick });
        var repairing = repaired.RunAsync(static (_, _) => Task.CompletedTask, end.Token);
        await Wait.UntilAsync(async () =>
            (await repaired.GetResultsAsync()).Any(result => result.Tick == tick && result.Outcome == JobOutcome.Succeeded));
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => repairing);
    }

    [Fact]
    public async Task Dead_letters_are_listed_and_put_back()
    {
        await using var client = await CoordinationClient.ConnectAsync(servers[ServerKind.Silo]);
        var queue = new DistributedQueue(client, "/mail/queue", "/mail/claims", new() { MaxAttempts = 1 });
        foreach (byte[] data in (byte[][])[[.. "to\e[2J"u8], [0xff], [7]])
        {
            await queue.PutAsync(data);
            await (await queue.TakeAsync()).FailAsync("no\nserver");
        }
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            coordination dead-letters /mail/queue | grep -c 'to.x1b.2J .*no.*server'
            coordination dead-letters /mail/queue -o json | grep -c '"base64": "/w=="'
            coordination dead-letters /mail; echo $?
            coordination dead-letters /mail/queue --put-back other; echo $?
            coordination queues /mail --check -o json | grep -c '"deadLetters": 3'
            coordination queues /mail --check >/dev/null; echo $?
            second=$(coordination dead-letters /mail/queue --limit 2 | tail -n 1 | cut -d' ' -f1)
            third=$(coordination dead-letters /mail/queue --after $second | grep -o '^dead-[0-9a-f]*')
            coordination dead-letters /mail/queue --delete all --yes --limit 1; echo $?
            coordination dead-letters /mail/queue --delete all </dev/null; echo $?
            coordination dead-letters /mail/queue --delete $third | wc -l
            coordination dead-letters /mail/queue --put-back all | wc -l
            coordination queues /mail | grep -c '^/mail/queue  *2 '
            """);
        Assert.Equal("1\n1\n3\n3\n1\n4\n2\n2\n1\n2\n1\n", run.Text);
        Assert.Contains("try /mail/queue", run.Error, StringComparison.Ordinal);
        Assert.Equal(2, (await client.GetChildrenAsync("/mail/queue")).Names.Count);
    }

    [Fact]
    public async Task Ticks_need_no_server_and_cron_waits_for_one()
    {
        var run = await CoordinatingShell.RunAsync($"127.0.0.1:{FreePort.Take()}", """
            coordination ticks '0 0 9 ? 1 2#1 2100' --time-zone 'Tokyo Standard Time'
            coordination ticks '0 0 9 ? * 2' --count 2 -o json | grep -c '"local": "Tue '
            coordination cron /a @daily --timeout 1 -- true 2>log &
            until [ -s log ]; do sleep 0.1; done
            sleep 2; kill $!; wait $!; echo "exit code $?"
            grep -c 'waiting for a server' log
            """);
        Assert.Matches(
            @"^LOCAL +TICK\nMon 2100-01-04 09:00:00 \+09:00 +2100-01-04T00:00:00.000Z\n2\nexit code 143\n1\n$", run.Text);
        Assert.Contains("but in Quartz on Mon", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, "root", "/", "@daily", "--", "true")]
    [InlineData(2, "5 fields", "/a", "* *", "--", "true")]
    [InlineData(2, "Put the dialect before it", "/ambiguous", "0 3 1,15 * 1", "--", "true")]
    [InlineData(2, "Mars/Base", "/a", "@daily", "--time-zone", "Mars/Base", "--", "true")]
    [InlineData(2, "allow", "/a", "@daily", "--overlap", "allow", "--", "true")]
    [InlineData(2, "--name", "/a", "@daily", "--name", "", "--", "true")]
    [InlineData(2, "--retries", "/a", "@daily", "--retries", "-1", "--", "true")]
    [InlineData(2, "--start needs a time", "/a", "@daily", "--start", "soon", "--", "true")]
    [InlineData(2, "needs --slots", "/a", "@daily", "--initial-slots", "2", "--", "true")]
    [InlineData(2, "depends on itself", "/a", "@daily", "--depends-on", "a", "--", "true")]
    [InlineData(127, "no-such-program", "/a", "@daily", "--", "no-such-program")]
    public async Task Errors_name_their_cause(int exitCode, string cause, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(servers[ServerKind.Silo], ["cron", .. arguments]);
        Assert.Contains(cause, run.Error, StringComparison.Ordinal);
        Assert.Equal(exitCode, run.ExitCode);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Partitions_show_live_owners_and_standbys(ServerKind server)
    {
        await using var client = await CoordinationClient.ConnectAsync(servers[server]);
        using var stop = new CancellationTokenSource();
        PartitionGroup Group(string name) => new(client, "/shards/one", 2, new() { InstanceName = name, Standbys = 1 });
        var members = Task.WhenAll("ab".Select(name => Group($"{name}").RunAsync(static (_, _) => Task.CompletedTask, stop.Token)));
        string owners = "";
        await Wait.UntilAsync(
            async () => (owners = await Group("c").GetOwnerAsync(0) + await Group("c").GetOwnerAsync(1)) is "ab" or "ba");
        Assert.Matches(
            $"^PATH +PARTITION +OWNER +TOKEN +ASSIGNED +STANDBYS\n/shards/one +0 +{owners[0]} +0x\\w+ +{owners[0]} +{owners[1]}\n"
            + $"/shards/one +1 +{owners[1]} +0x\\w+ +{owners[1]} +{owners[0]}\n$",
            (await ToolRun.RunAsync(servers[server], "partitions", "/shards")).Text);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => members);
        var run = await ToolRun.RunAsync(servers[server], "partitions", "/shards", "-o", "json");
        Assert.Equal(
            """{"path":"/shards/one","partition":1,"owner":null,"token":null,"assigned":null,"standbys":[]}""",
            JsonSerializer.Serialize(JsonDocument.Parse(run.Text).RootElement[1]));
    }
}
