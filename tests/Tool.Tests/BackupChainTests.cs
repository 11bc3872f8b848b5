using System.Globalization;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;
using static Coordination.Tool.Tests.PastTesting;

namespace Coordination.Tool.Tests;

/// <summary>The continuous backup of a complete silo, and the commands for its files.</summary>
[Trait("Length", "long")]
[UnsupportedOSPlatform("windows")]
public sealed class BackupChainTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly int _port = FreePort.Take();

    private string Bucket => _files.Combine("bucket");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Chain_is_restored_to_its_end_or_a_moment_and_a_gap_fails()
    {
        await using var silo = await StartAsync("--backup-changes", "1s");
        string server = silo.ConnectionString;
        await SaveAsync(server, "/shop");
        await using var session = await ConnectAsync(server);
        await SaveAsync(server, "/shop/first");
        string zxid = $"0x{(await session.ExistsAsync("/shop/first")).Value.Czxid:x}";
        await SaveAsync(server, "/shop/second");
        await SaveAsync(server, "/shop/third");
        Assert.False(IsCopied(session.Password));

        Assert.Matches(@"^service \S+ as of \S+Z: 9 znodes, zxid 0x\w+\n$", (await RunAsync(0, "", "verify", Bucket)).Text);
        Assert.Matches(@"^service \S+ as of \S+Z: 9 znodes\nrestored up to zxid ", (await RestoreAsync(0, "all")).Text);
        await using (var restored = await BackupSilo.StartInAsync(_files.Combine("all")))
            Assert.Equal(await ReadAsync(server, "/shop"), await ReadAsync(restored.ConnectionString, "/shop"));
        var early = JsonNode.Parse((await RestoreAsync(0, "early", "--until", zxid, "--output", "json")).Text)!;
        Assert.Equal($"{zxid} 7", $"{early["zxid"]} {early["znodes"]}");
        Assert.Contains(": 6 znodes", (await RestoreAsync(0, "before", "--before", zxid)).Text);
        Assert.Matches("ends before --until.*restore --log", (await RestoreAsync(1, "late", "--until", "0x900000000")).Error);
        Assert.Matches("ends before --until.*restore --log", (await RestoreAsync(0, "now", "--until", "now")).Error);
        Assert.DoesNotContain("ends before", (await RestoreAsync(0, "advised", "--until", "now", "--log", silo.DataFolder)).Error);

        File.Delete(Copies("*.changes")[^2]);
        Assert.Contains("has a gap", (await RunAsync(1, "", "verify", Bucket)).Error);
        Assert.Contains("has a gap", (await RestoreAsync(1, "gap")).Error);
        Assert.False(Directory.Exists(_files.Combine("gap")));
        Assert.Contains(": 7 znodes", (await RestoreAsync(0, "gap", "--accept-loss")).Text);
        var continued = await RestoreAsync(0, "log", "--last", Copies("*.changes")[^2], "--log", silo.DataFolder);
        Assert.Contains(": 9 znodes", continued.Text);
    }

    [Fact]
    public async Task Earlier_gap_fails_verify_unless_it_is_between_two_backups()
    {
        await using var silo = await StartAsync("--backup-changes", "1s", "--backup-interval", "6s");
        await SaveAsync(silo.ConnectionString, "/shop");
        await SaveAsync(silo.ConnectionString, "/shop/first");
        await SaveAsync(silo.ConnectionString, "/shop/second");
        string[] early = Copies("*.changes");
        int backups = Copies("*.backup").Length;
        await Wait.UntilAsync(() => Copies("*.backup").Length > backups + 1);
        await SaveAsync(silo.ConnectionString, "/shop/third");
        await silo.StopAsync();
        Assert.Empty((await RunAsync(0, "", "verify", Bucket, "--fail-on-gap")).Error);

        // The rest of the first chain stays.
        Array.ForEach(early[..^1], File.Delete);

        Assert.Contains("cannot restore the time between", (await RunAsync(4, "", "verify", Bucket)).Error);
        Array.ForEach(Copies("*.changes"), File.Delete);
        await RunAsync(0, "", "verify", Bucket);
        Assert.Contains("cannot restore the time between", (await RunAsync(4, "", "verify", Bucket, "--fail-on-gap")).Error);
        Assert.Contains("needs a folder", (await RunAsync(2, "", "verify", Copies("*.backup")[0], "--fail-on-gap")).Error);
    }

    [Fact]
    public async Task Gap_is_no_loss_only_if_the_log_reaches_the_last_file()
    {
        await using var silo = await StartAsync("--backup-changes", "1s");
        foreach (string path in (string[])["/shop", "/shop/first", "/shop/second"])
            await SaveAsync(silo.ConnectionString, path);
        string missing = Copies("*.changes")[^1];
        await silo.StopAsync();
        string earlier = _files.Combine("earlier");
        DataFiles.Copy(silo.DataFolder, earlier);
        string moment = $"{DateTime.UtcNow:O}";
        await silo.RestartAsync();
        await SaveAsync(silo.ConnectionString, "/shop/third");
        File.Delete(missing);

        Assert.Contains(": 9 znodes", (await RestoreAsync(0, "bridged", "--log", silo.DataFolder)).Text);
        Assert.Contains(": 8 znodes", (await RestoreAsync(0, "moment", "--log", silo.DataFolder, "--until", moment)).Text);
        // The first log ends too early, and the second has another history.
        foreach (string log in (string[])[earlier, _files.Combine("bridged")])
            Assert.Matches("has a gap.*--log does not continue", (await RestoreAsync(1, "gap", "--log", log)).Error);
        Assert.False(Directory.Exists(_files.Combine("gap")));
        Assert.Contains(": 8 znodes", (await RestoreAsync(0, "gap", "--log", earlier, "--accept-loss")).Text);
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task Empty_service_copies_nothing_until_the_first_write(string changes)
    {
        await using var silo =
            await BackupSilo.StartProcessAsync([.. Prepare(), "--http-port", $"{_port}", $"--backup-changes={changes}"]);
        await using var session = await ConnectAsync(silo.HostAndPort);
        await silo.ExpectOutputAsync("Writing no backup");
        Assert.Empty(Copies("*"));
        await SaveAsync(silo.HostAndPort, "/shop");
        Assert.Single(Copies("*.backup"));
        Assert.DoesNotContain("uncopied-writes", await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout));
        if (changes == "false")
        {
            Assert.All(Directory.GetFiles(_files.Combine("local")), static file => Assert.Contains(".backup", file));
            return;
        }
        await SaveAsync(silo.HostAndPort, "/shop/first");
        Assert.Single(Copies("*.changes"));
        Assert.Equal(60, await ReadMetricAsync("backup_changes_interval_seconds"));
    }

    [Fact]
    public async Task Change_files_are_written_by_default()
    {
        string local = _files.Combine("local");
        await using var silo = await BackupSilo.StartProcessAsync(["--backup-dir", local]);
        await CreateAsync(silo.HostAndPort, "/shop");
        await silo.ExpectOutputAsync("Wrote the backup");
        await CreateAsync(silo.HostAndPort, "/shop/last");

        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));

        Assert.DoesNotContain("can lack the writes", silo.Output);
        Assert.Contains(": 7 znodes", (await RunAsync(0, "", "verify", local)).Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Former_leader_copies_the_files_that_it_has_left(bool restarts)
    {
        string program = Prepare()[^1];
        var options = ClusterOptions.LongTimeouts with
        {
            Arguments = silo => ["--backup-dir", _files.Combine($"{silo}"), "--backup-program", program, "--backup-changes", "1s"],
        };
        await using var cluster = await TestCluster.StartAsync(ClusterMode.Ensemble, options);
        int former = await cluster.FindLeaderAsync();
        var (leader, other, folder) = (cluster.Silos[former], cluster.Silos[(former + 1) % 3], _files.Combine($"{former}"));
        await File.WriteAllTextAsync(_files.Combine("fault"), "exit 1");
        await CreateAsync(leader.HostAndPort, "/shop");
        await leader.ExpectOutputAsync("Cannot copy a backup");
        await CreateAsync(leader.HostAndPort, "/shop/first");
        await leader.ExpectOutputAsync("Cannot copy a change file");
        if (restarts)
            await leader.KillAsync();
        else
            await RunAsync(0, other.HostAndPort, "ensemble", "transfer", $"{((former + 1) % 3) + 1}");
        await Wait.UntilAsync(async () => await cluster.TryFindLeaderAsync(silo => silo != former) is not null);
        if (restarts)
            await leader.StartAgainAsync();

        File.Delete(_files.Combine("fault"));

        string[] left = [.. Directory.GetFiles(folder, "*.backup"), .. Directory.GetFiles(folder, "*.changes")];
        await Wait.UntilAsync(
            () => left.All(file => File.Exists(Path.Combine(Bucket, Path.GetFileName(file)))), () => cluster.Output);
        Assert.NotEqual(former, await cluster.FindLeaderAsync());
    }

    [Fact]
    public async Task Followers_leave_the_files_in_a_shared_folder_to_the_leader()
    {
        string[] arguments = [.. Prepare(), "--backup-changes", "1s"];
        await using var cluster =
            await TestCluster.StartAsync(ClusterMode.Ensemble, ClusterOptions.LongTimeouts with { Arguments = _ => arguments });
        // Each copy takes longer than the pause after which the other silos list the folder.
        await File.WriteAllTextAsync(_files.Combine("fault"), "echo \"$1\" >>runs; sleep 2");
        // The names have whole seconds, and a silo cannot know who has written the files from before its start.
        await Task.Delay(TimeSpan.FromSeconds(1));

        await SaveAsync(cluster.Silos[0].HostAndPort, "/shop");
        await SaveAsync(cluster.Silos[0].HostAndPort, "/shop/first");

        Assert.Distinct(await File.ReadAllLinesAsync(_files.Combine("runs")));
    }

    [Theory]
    [InlineData("1s")]
    [InlineData("false")]
    public async Task Restore_follows_the_database_after_a_failover_and_names_the_loss(string changes)
    {
        await using var primary = await PostgresServer.StartAsync();
        await using var standby = await PostgresServer.StartStandbyAsync(primary);
        await using var silo = await BackupSilo.StartProcessAsync(
        [
            "--database", $"Host=127.0.0.1:{primary.Port},127.0.0.1:{standby.Port};Username=coordination;Database=postgres",
            "--silo-port", $"{FreePort.Take()}", .. Prepare(), "--backup-changes", changes,
            "--backup-interval", changes == "false" ? "1s" : "1h",
        ]);
        await SaveAsync(silo.HostAndPort, "/shop");
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        await primary.StopAsync();
        await primary.StartAgainAsync();
        await silo.StartAgainAsync();
        await SaveAsync(silo.HostAndPort, "/shop/kept");
        Assert.Empty((await RunAsync(0, "", "verify", Bucket)).Error);
        Assert.True(changes == "false" || Copies("*.backup").Length == 1, "a restart of the database has broken the chain");

        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        await standby.CatchUpWithAsync(primary);
        await standby.StopFollowingAsync();
        await silo.StartAgainAsync();
        await CreateAsync(silo.HostAndPort, [.. Enumerable.Range(0, 30).Select(static number => $"/shop/lost{number}")]);
        await SaveAsync(silo.HostAndPort, "/shop/lost-last");
        await silo.KillAsync();
        await primary.KillAsync();
        await standby.PromoteAsync();
        await silo.StartAgainAsync();
        await SaveAsync(silo.HostAndPort, "/shop/later");
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));

        var verified = await RunAsync(0, "", "verify", Bucket);
        string lost = Regex.Match(verified.Error, @"has lost the writes after zxid .* which end with (\S+)").Groups[1].Value;
        Assert.Contains($"which end with {lost}", (await RestoreAsync(0, "restored")).Error);
        await using var restored = await BackupSilo.StartInAsync(_files.Combine("restored"));
        Assert.Equal("/shop shop\n/shop/kept kept\n/shop/later later\n", await ReadAsync(restored.ConnectionString, "/shop"));
        Assert.Contains(": 38 znodes", (await RestoreAsync(0, "lost", "--last", lost)).Text);
    }

    [Theory]
    [InlineData("exit 1")]
    [InlineData("while [ -e fault ]; do sleep 0.1; done")]
    [InlineData("rm \"$1\"; exit 1")]
    [InlineData("echo damage >>\"$1\"; exit 1")]
    public async Task Faulty_program_raises_the_metric_and_the_chain_recovers(string fault)
    {
        await using var silo = await StartAsync("--backup-changes", "1s");
        await SaveAsync(silo.ConnectionString, "/shop");
        await File.WriteAllTextAsync(_files.Combine("fault"), $"touch reached; {fault}");
        await CreateAsync(silo.ConnectionString, "/shop/first");
        await Wait.UntilAsync(() => File.Exists(_files.Combine("reached")));
        await CreateAsync(silo.ConnectionString, "/shop/second");
        await Wait.UntilAsync(async () => await ReadMetricAsync("backup_uncopied_age_seconds") > 3);
        File.Delete(_files.Combine("fault"));
        await Wait.UntilAsync(async () => await ReadMetricAsync("backup_uncopied_age_seconds") == 0);
        Assert.Contains(": 8 znodes", (await RestoreAsync(0, "restored")).Text);
        Assert.Single(Copies("*.backup"));
    }

    [Fact]
    public async Task Finding_of_uncopied_writes_ends_when_the_program_responds()
    {
        await using var silo = await StartAsync("--backup-changes", "1s");
        await SaveAsync(silo.ConnectionString, "/shop");
        await File.WriteAllTextAsync(_files.Combine("fault"), "while [ -e fault ]; do sleep 1; done");
        await CreateAsync(silo.ConnectionString, "/shop/first");
        // A minute and two intervals. ChangeRecorderTests checks the exact threshold with a manual clock.
        const int OverdueSeconds = 62;
        await Wait.UntilAsync(() => IsOlderAsync(3));
        Assert.True(!await HasFindingAsync() || await IsOlderAsync(OverdueSeconds), "the finding appears too early");
        await Wait.UntilAsync(
            () => IsOlderAsync(OverdueSeconds), TimeSpan.FromSeconds(OverdueSeconds) + Wait.Timeout,
            static () => "the age of the write does not rise");
        await Wait.UntilAsync(HasFindingAsync);

        File.Delete(_files.Combine("fault"));

        await Wait.UntilAsync(async () => !await HasFindingAsync());
        Assert.Contains(": 7 znodes", (await RestoreAsync(0, "restored")).Text);

        async Task<bool> IsOlderAsync(int seconds) => await ReadMetricAsync("backup_uncopied_age_seconds") >= seconds;

        async Task<bool> HasFindingAsync() => (await ToolRun.RunAsync(silo.ConnectionString, "status")).Error
            .Contains("Check whether --backup-dir and --backup-program respond");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Clean_stop_copies_the_last_writes(int writes)
    {
        await using var silo = await StartAsync("--backup-changes", "true");
        // The first one gets a backup, the second a file at once, and the third would wait for a minute.
        for (int i = 1; i < writes; i++)
            await SaveAsync(silo.ConnectionString, $"/shop{i}");
        await CreateAsync(silo.ConnectionString, "/last");
        await silo.StopAsync();
        Assert.Contains($": {5 + writes} znodes", (await RestoreAsync(0, "restored")).Text);
    }

    [Theory]
    [InlineData(ClusterMode.Ensemble, false)]
    [InlineData(ClusterMode.Ensemble, true)]
    [InlineData(ClusterMode.Postgres, false)]
    public async Task Clean_stop_of_a_cluster_copies_the_last_writes(ClusterMode mode, bool stopsLeaderLast)
    {
        string[] arguments = [.. Prepare(), "--backup-changes", "true"];
        var options = ClusterOptions.LongTimeouts with { Arguments = _ => arguments };
        await using var cluster = await TestCluster.StartAsync(mode, options);
        var leader = cluster.Silos[await cluster.FindLeaderAsync()];
        var others = cluster.Silos.Except([leader]).ToList();
        await SaveAsync(leader.HostAndPort, "/shop");
        await SaveAsync(leader.HostAndPort, "/shop/first");
        await CreateAsync(others[0].HostAndPort, "/shop/last");
        var stopping = Task.WhenAll(others.Select(static silo => silo.TerminateAsync(Wait.Timeout)));
        if (stopsLeaderLast)
        {
            await stopping;
            await Wait.UntilAsync(
                async () => !(await FourLetterWord.AskAsync(leader.ClientEndPoint, "srvr", Wait.Timeout)).Contains("Mode: leader"));
        }
        await Task.WhenAll(stopping, leader.TerminateAsync(Wait.Timeout));
        await RestoreAsync(0, "restored");
        await using var restored = await BackupSilo.StartInAsync(_files.Combine("restored"));
        Assert.Contains("/shop/last", await ReadAsync(restored.ConnectionString, "/shop"));
    }

    [Fact]
    public async Task Stop_with_a_hanging_program_logs_the_missing_zxids()
    {
        await using var silo = await BackupSilo.StartProcessAsync([.. Prepare(), "--backup-changes", "true"]);
        await SaveAsync(silo.HostAndPort, "/shop");
        await SaveAsync(silo.HostAndPort, "/shop/first");
        await File.WriteAllTextAsync(_files.Combine("fault"), "sleep 600");
        await CreateAsync(silo.HostAndPort, "/shop/last");
        long zxid;
        await using (var session = await ConnectAsync(silo.HostAndPort))
            zxid = (await session.ExistsAsync("/shop/last")).Value.Czxid;
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        Assert.Contains($"lack the writes from zxid 0x{zxid:x} to 0x", silo.Output);
        Assert.DoesNotContain("Abandoning", silo.Output);
        Assert.Contains(": 7 znodes", (await RestoreAsync(0, "copies")).Text);
        Assert.Contains(": 8 znodes", (await RestoreAsync(0, "log", "--log", silo.DataDirectory)).Text);
    }

    [Fact]
    public async Task New_zxids_are_above_the_option_and_the_files_of_other_services()
    {
        await using var silo = await StartAsync("--backup-changes", "true");
        await SaveAsync(silo.ConnectionString, "/shop");
        string original = Assert.Single(Copies("*.backup"));
        const long token = 0x5000_0000_0000_0007;
        long first = await FindFirstZxidAsync(Bucket, "first", "--above", $"{token}");
        Assert.True(first > token);

        await using (var restored = await BackupSilo.StartInAsync(_files.Combine("first")))
            await BackupSilo.RunAsync(restored.ConnectionString, "backup", Path.Combine(Bucket, "first.backup"));
        Assert.True(await FindFirstZxidAsync(Bucket, "second", "--last", original) > first);
        Assert.True(await FindFirstZxidAsync(original, "third") > first);

        async Task<long> FindFirstZxidAsync(string source, string folder, params string[] arguments)
        {
            var run = await RunAsync(0, "", ["restore", source, "--data-dir", _files.Combine(folder), "--wait", "0", .. arguments]);
            return Convert.ToInt64(Regex.Match(run.Text, @"begin at (\w+)").Groups[1].Value, 16);
        }
    }

    private Task<TestSilo> StartAsync(params string[] arguments) =>
        BackupSilo.StartAsync([.. Prepare(), "--http-port", $"{_port}", .. arguments]);

    // Writes the program, and returns the options of a silo.
    private string[] Prepare()
    {
        string program = _files.Combine("copy");
        Directory.CreateDirectory(Bucket);
        File.WriteAllText(program, """
            #!/bin/sh
            cd "${0%/*}"
            eval "$(cat fault 2>/dev/null)"
            cp "$1" $$ && mv $$ "bucket/${1##*/}"
            """);
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return ["--backup-dir", _files.Combine("local"), "--backup-program", program];
    }

    private async Task SaveAsync(string server, string path)
    {
        await CreateAsync(server, path);
        await Wait.UntilAsync(() => IsCopied(System.Text.Encoding.UTF8.GetBytes(path)));
    }

    private bool IsCopied(byte[] bytes) => Copies("*").Any(file => File.ReadAllBytes(file).AsSpan().IndexOf(bytes) >= 0);

    private string[] Copies(string pattern) => [.. Directory.GetFiles(Bucket, pattern).OrderBy(File.GetLastWriteTimeUtc)];

    private Task<ToolRun> RestoreAsync(int exitCode, string folder, params string[] arguments) =>
        RunAsync(exitCode, "", ["restore", Bucket, "--data-dir", _files.Combine(folder), "--wait", "0", .. arguments]);

    private async Task<double> ReadMetricAsync(string name)
    {
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync($"http://127.0.0.1:{_port}/metrics");
        return double.Parse(Regex.Match(metrics, $"\n{name} (.+)").Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
