using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;
using static Coordination.Tool.Tests.PastTesting;

namespace Coordination.Tool.Tests;

/// <summary>A restore or a recovery that ends the sessions waits until their locks have expired.</summary>
[Trait("Length", "long")]
public sealed class SessionWaitTests : IDisposable
{
    private static readonly string[] s_longSessions = ["--max-session-timeout", "600000"];
    private static readonly ConnectParameters s_longSession = new() { SessionTimeout = TimeSpan.FromMinutes(10) };

    private readonly TemporaryDirectory _files = new();

    private string Backup => _files.Combine("file");

    private string Target => _files.Combine("restored");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Restore_ends_after_a_holder_that_the_backup_lacks_has_given_up()
    {
        await using var silo = await BackupSilo.StartProcessAsync();
        await RunAsync(0, "", "backup", Backup, "--data-dir", silo.DataDirectory);
        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = silo.HostAndPort,
            SessionTimeout = TimeSpan.FromSeconds(40),
            InitialConnectTimeout = Wait.Timeout,
        });
        var held = await new DistributedLock(client, "/lock").AcquireAsync();
        await silo.KillAsync();
        var time = Stopwatch.StartNew();

        var run = await CoordinatingShell.RunAsync(
            "", $"coordination restore {Backup} --data-dir {Target}", TimeSpan.FromSeconds(40) + ToolRun.DefaultTimeout);

        Expect(0, run);
        Assert.False(held.IsHeld);
        Assert.InRange(time.Elapsed, TimeSpan.FromSeconds(40), TimeSpan.MaxValue);
        Assert.InRange(SecondsOf(run.Error), 1, 40);
    }

    [Fact]
    public async Task Option_names_another_time_and_a_terminal_shows_what_is_left()
    {
        await using var silo = await BackupSilo.StartAsync(s_longSessions);
        await using var session = await RawZooKeeperClient.ConnectAsync(IPEndPoint.Parse(silo.ConnectionString), s_longSession);
        await BackupSilo.RunAsync(silo.ConnectionString, "backup", Backup);

        Assert.Empty((await RunAsync(0, "", "restore", Backup, "--data-dir", Target, "--wait", "0")).Error);
        await TerminalShell.RunAsync("", $"""
            shell
            line 'coordination restore {Backup} --data-dir data --wait 5m; echo "restore $?"'
            expect '^2[0-9][0-9] s left'; key C-c; expect 'restore 130'
            """);
    }

    [Fact]
    public async Task Restore_waits_for_the_longest_session_of_any_source()
    {
        string folder = _files.Combine("backups");
        await using var silo = await BackupSilo.StartProcessAsync([.. s_longSessions, "--backup-dir", folder]);
        await CreateAsync(silo.HostAndPort, "/shop");
        await silo.ExpectOutputAsync("Wrote the backup");
        string early = Assert.Single(Directory.GetFiles(folder, "*.backup"));
        long moment;
        await using (var writer = await ConnectAsync(silo.HostAndPort))
            moment = (await writer.CreateAsync("/moment", null)).Zxid;
        await Wait.UntilAsync(() => Directory.GetFiles(folder, "*.changes").Length > 0);
        await using var session = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint, s_longSession);
        Assert.True((await session.CreateAsync("/lock", null, Testing.RawProtocol.CreateMode.Ephemeral)).IsOk);
        await BackupSilo.RunAsync(silo.HostAndPort, "backup", Backup);
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));

        string log = $"{early} --log {silo.DataDirectory}";
        foreach (string source in (string[])[Backup, folder, $"{folder} --until 0x{moment:x}", log, $"{log} --until 0x{moment:x}"])
        {
            await InterruptLongWaitAsync($"restore {source} --data-dir {Target}");
            Assert.False(Directory.Exists(Target));
        }
    }

    [Fact]
    public async Task Database_changes_only_after_the_wait()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 1, Arguments = static _ => [.. s_longSessions, .. BackupSilo.Option] });
        await using var session = await cluster.ConnectAsync(0, s_longSession);
        await BackupSilo.RunAsync(cluster.Silos[0].HostAndPort, "backup", Backup);
        Assert.Equal(0, await cluster.Silos[0].TerminateAsync(Wait.Timeout));
        string database = cluster.Database.ConnectionString;

        await InterruptLongWaitAsync($"database recover --database '{database}' --cluster {cluster.Name}");
        await InterruptLongWaitAsync($"restore {Backup} --database '{database}' --cluster restored");

        var recovery = await RunAsync(
            0, "", "database", "recover", "--database", database, "--cluster", cluster.Name, "--wait", "0");
        Assert.DoesNotContain("sessions (0)", recovery.Text);
        // PostgreSQL would end another transaction of the product that is idle for 10 s.
        await RunAsync(0, "", "restore", Backup, "--database", database, "--cluster", "restored", "--wait", "15");
    }

    [Fact]
    public async Task Recovery_of_a_folder_waits_only_if_it_ends_the_sessions()
    {
        await using var ensemble =
            await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with { Arguments = static _ => s_longSessions });
        await using var session = await ensemble.ConnectAsync(0, s_longSession);
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        string[] recover = ["ensemble", "recover", "--data-dir", ensemble.FolderOf(0)];

        await InterruptLongWaitAsync(string.Join(' ', recover));

        Assert.DoesNotContain("Waiting", (await RunAsync(0, "", [.. recover, "--dry-run"])).Error);
        Assert.DoesNotContain("Waiting", (await RunAsync(0, "", [.. recover, "--keep-sessions"])).Error);
    }

    private static int SecondsOf(string error) =>
        int.Parse(Regex.Match(error, @"Waiting (\d+) s until the locks").Groups[1].Value, CultureInfo.InvariantCulture);

    private static async Task InterruptLongWaitAsync(string command)
    {
        var run = await CoordinatingShell.RunAsync("", $"""
            coordination {command} 2>errors &
            until grep -qs Waiting errors || ! kill -0 $!; do sleep 0.1; done
            kill $!; wait $!; echo $?; cat errors >&2
            """);
        Assert.True(run.Text == "143\n", $"{command}: {run.Text}{run.Error}");
        Assert.True(SecondsOf(run.Error) is > 500 and <= 600, $"{command}: {run.Error}");
    }
}
