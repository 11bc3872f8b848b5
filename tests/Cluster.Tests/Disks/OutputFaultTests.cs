using static Coordination.Testing.FileCalls;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>The files that a silo or the tool writes for the operator, with each kind of failing call. The failure is reported, and
/// the last good copy stays.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class OutputFaultTests : IDisposable
{
    private const string Good = "the last good copy";

    private static readonly SiloOptions s_withSuperuser =
        new() { Arguments = ["--super-digest", "super:lK75jTNcA+U9vtVEw5vB51mj/w4="] };

    private readonly FaultInjection _disk = new();
    private readonly TemporaryDirectory _folder = new();
    private readonly TemporaryDirectory _temporary = new();

    // Not the pipes and sockets of the runtime.
    private string TemporaryFiles => $"{_temporary.Path}/@(coordination-|tmp)*";

    private string Variables =>
        $"TMPDIR=\"{_temporary.Path}\" {string.Join(' ', _disk.Environment.Select(static each => $"{each.Key}=\"{each.Value}\""))}";

    public void Dispose()
    {
        _temporary.Dispose();
        _disk.Dispose();
        _folder.Dispose();
    }

    [SiloFact]
    public async Task Tool_reports_each_failed_call_and_can_be_repeated()
    {
        await using var silo = await SiloProcess.StartAsync(s_withSuperuser);
        Assert.Equal(0, (await RunAsync(silo, "create /config value && coordination backup good.backup")).ExitCode);
        string output = _folder.Combine("out");
        (string Command, string? Replaced)[] commands =
        [
            ("backup out/file", "file"),
            ("export /config out/file.yaml", "file.yaml"),
            ("migrate export out", null),
            ("restore good.backup --data-dir out/data --wait 0", null),
        ];
        foreach (var (command, replaced) in commands)
        {
            Directory.CreateDirectory(output);
            if (replaced is not null)
                File.WriteAllText(Path.Combine(output, replaced), Good);
            foreach (var call in (FileCalls[])[Write, Flush, Rename])
            {
                foreach (int count in (int[])[FaultInjection.Once(call), FaultInjection.All])
                {
                    Assert.Contains(output, await AssertFailsAsync(silo, command, call, $"{output}/*", count));
                    if (replaced is not null)
                        Assert.Equal([Good], Directory.GetFiles(output).Select(File.ReadAllText));
                }
            }
            // Its flush follows the rename, so the new file is complete, but may lose its name.
            if (replaced is not null)
                await AssertFailsAsync(silo, command, Flush, output, FaultInjection.All);
            var repeated = await RunAsync(silo, command);
            Assert.True(repeated.ExitCode == 0, $"{command}: {repeated.Error}");
            Directory.Delete(output, recursive: true);
        }
        await AssertFailsAsync(silo, "restore good.backup --data-dir out", Read, "*/good.backup", FaultInjection.All);
        await AssertFailsAsync(
            silo, $"backup copy --data-dir '{silo.DataDirectory}'", Read, FaultInjection.Checkpoint, FaultInjection.All);
        Assert.Equal(["good.backup"], Directory.GetFileSystemEntries(_folder.Path).Select(Path.GetFileName));
    }

    [SiloTheory]
    [InlineData(1, 0)]
    [InlineData(FaultInjection.All, 5)]
    public async Task Silo_starts_although_the_file_of_its_superuser_fails(int failures, int exitCode)
    {
        _disk.Fail(Write, "*/coordination-superuser-*", failures);
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Environment = _disk.Environment });
        await silo.ExpectOutputAsync(SiloProcess.StartedText);

        Assert.NotEqual(0, _disk.Hits);
        Assert.Equal(exitCode, (await ToolRun.RunAsync(silo.HostAndPort, "restrict")).ExitCode);
        Assert.Equal(exitCode != 0, silo.Output.Contains("cannot write the file of the local superuser"));
    }

    [SiloFact]
    public async Task Tool_reports_a_failing_temporary_file_and_deletes_it()
    {
        await using var silo = await SiloProcess.StartAsync(s_withSuperuser);
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        await client.CreateAsync("/config", new byte[10_000]);
        Assert.Equal(0, (await RunAsync(silo, "export /config good.yaml && coordination backup good.backup")).ExitCode);
        await client.DeleteAsync("/config");
        await AssertEachFailsAsync("import - < <(cat good.yaml)");
        Assert.Equal(ErrorCode.NoNode, (await client.ExistsAsync("/config")).Error);
        await AssertEachFailsAsync("verify good.backup");
        await AssertEachFailsAsync("migrate export out");
        Assert.False(Directory.Exists(_folder.Combine("out")));

        // An import sorts the znodes in files if they exceed 64 MB.
        for (int i = 0; i < 68; i++)
            await client.CreateAsync($"/{i}", new byte[1_000_000]);
        Assert.Equal(0, (await RunAsync(silo, "migrate export out")).ExitCode);
        await AssertEachFailsAsync("migrate import out --data-dir imported --accept-data");
        Assert.False(Directory.Exists(_folder.Combine("imported")));

        async Task AssertEachFailsAsync(string command)
        {
            foreach (var call in (FileCalls[])[Read, Write])
            {
                Assert.Contains(_temporary.Path, await AssertFailsAsync(silo, command, call, TemporaryFiles, FaultInjection.All));
                Assert.Empty(Directory.GetFileSystemEntries(_temporary.Path));
            }
        }
    }

    [SiloFact]
    public async Task Edit_changes_nothing_if_its_file_fails()
    {
        await using var silo = await SiloProcess.StartAsync(s_withSuperuser);
        Assert.Equal(0, (await RunAsync(silo, "create /config old")).ExitCode);

        Assert.Contains(_temporary.Path, await EditAsync(Write));
        Assert.Empty(Directory.GetFileSystemEntries(_temporary.Path));
        string message = await EditAsync(Read);
        string kept = Assert.Single(Directory.GetFiles(_temporary.Path, "*", SearchOption.AllDirectories));
        Assert.Contains($"Your text is in {kept}", message);
        Assert.Equal("new\n", File.ReadAllText(kept));
        Assert.Equal("old", (await RunAsync(silo, "get /config")).Text.TrimEnd());

        async Task<string> EditAsync(FileCalls call)
        {
            _disk.Fail(call, TemporaryFiles);
            var run = await ToolRun.RunInTerminalAsync(
                silo.HostAndPort, "", $"{Variables} VISUAL=\"echo new >\" coordination edit /config");
            Assert.True(_disk.Hits > 0 && run.ExitCode == 1, $"exit code {run.ExitCode}: {run.Text}");
            return run.Text;
        }
    }

    [SiloFact]
    public async Task Failed_recovery_keeps_the_last_copy()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 1 });
        var member = ensemble.Silos[0];
        await using (var writer = await RawZooKeeperClient.ConnectAsync(member.ClientEndPoint))
            Assert.True((await writer.CreateAsync("/kept", null)).IsOk);
        await member.KillAsync();
        string recover = $"ensemble recover --data-dir '{member.DataDirectory}' --wait 0";
        foreach (var call in (FileCalls[])[Write, Flush])
            Assert.Contains("predecessors", await AssertFailsAsync(member, recover, call, "*/predecessors", FaultInjection.All));
        // The folder is still that of a member.
        Assert.Equal(0, (await RunAsync(member, $"{recover} --dry-run")).ExitCode);
        foreach (var call in (FileCalls[])[Read, Write, Flush])
            await AssertFailsAsync(member, recover, call, FaultInjection.Log, FaultInjection.All);

        // The row whose flush has failed may be in the log.
        var repeated = await RunAsync(member, recover);
        Assert.True(repeated.ExitCode == 0 || repeated.Error.Contains("has no data of an ensemble"), repeated.Error);
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = member.DataDirectory });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await client.CreateAsync("/kept/later", null)).IsOk);
    }

    [SiloFact]
    public async Task Failed_scheduled_backup_keeps_the_good_one()
    {
        string backups = _folder.Combine("backups");
        await using var silo = await StartAsync(
            "--backup-dir", backups, "--backup-interval", "1s", "--backup-keep", "1", "--backup-changes", "false");
        await silo.ExpectOutputAsync("Wrote the backup");
        (FileCalls Call, string Pattern, int Count)[] faults =
        [
            (Write, $"{backups}/*", FaultInjection.All),
            (Flush, $"{backups}/*", FaultInjection.All),
            (Rename, $"{backups}/*", FaultInjection.All),
            (Flush, backups, FaultInjection.All),
            (Flush, $"{backups}/*", 1),
        ];
        foreach (var (call, pattern, count) in faults)
        {
            // A start makes the next attempt at once.
            await silo.KillAsync();
            string[] good = Directory.GetFiles(backups, "*.backup");
            Assert.NotEmpty(good);
            _disk.Fail(call, pattern, count);
            silo.LaunchAgain();
            await silo.ExpectOutputAsync("Cannot write a backup");
            if (count != FaultInjection.All)
                continue;
            await silo.KillAsync();
            Assert.Equal(good.Order(), Directory.GetFiles(backups, "*.backup").Order());
            Assert.DoesNotContain("Wrote the backup", silo.Output);
            silo.LaunchAgain();
        }
        await silo.ExpectOutputAsync("Wrote the backup");
    }

    [SiloFact]
    public async Task Failing_change_files_stay_reported_after_their_gap()
    {
        const string finding = "the backup of changes has been failing";
        await using var silo = await StartAsync(
            "--backup-dir", _folder.Combine("backups"), "--backup-changes", "1s", "--log-retention", "1");
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync("/shop", null)).IsOk);
        await silo.ExpectOutputAsync("Wrote the backup");
        _disk.Fail(Write, "*.changes*");
        await WriteUntilAsync(bytes: 1, async () => (await DiagnoseAsync()).Contains(finding));

        await WriteUntilAsync(bytes: 500_000, () => Task.FromResult(silo.Output.Contains("Beginning a new chain")));

        for (var pause = Task.Delay(TimeSpan.FromSeconds(2)); !pause.IsCompleted; await Task.Delay(100))
            Assert.Contains(finding, await DiagnoseAsync());
        _disk.Heal();
        await WriteUntilAsync(bytes: 1, async () => !(await DiagnoseAsync()).Contains(finding));

        Task<string> DiagnoseAsync() => FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout);

        Task WriteUntilAsync(int bytes, Func<Task<bool>> condition) => Wait.UntilAsync(
            async () => (await client.SetDataAsync("/shop", new byte[bytes])).IsOk && await condition(), () => silo.Output);
    }

    [SiloFact]
    public async Task Failed_change_file_is_reported_and_leaves_no_gap()
    {
        const string changes = "*.changes*";
        const string notWritten = "Cannot write a change file";
        string backups = _folder.Combine("backups");
        await using var silo = await StartAsync("--backup-dir", backups, "--backup-changes", "1s", "--backup-program", "/bin/true");
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        string path = "/shop";
        Assert.True((await client.CreateAsync(path, null)).IsOk);
        await silo.ExpectOutputAsync("The backup program has succeeded");
        (FileCalls Call, string Pattern, string Message)[] faults =
        [
            (Write, changes, notWritten),
            (Flush, changes, notWritten),
            (Rename, changes, notWritten),
            (Read, changes, "Cannot copy a change file"),
            (Flush, backups, notWritten),
        ];
        foreach (var (call, pattern, message) in faults)
        {
            int reports = silo.Output.Split(message).Length;
            _disk.Fail(call, pattern);
            path += $"/{call}";
            Assert.True((await client.CreateAsync(path, null)).IsOk);
            await Wait.UntilAsync(() => silo.Output.Split(message).Length > reports, () => $"{path}: {silo.Output}");
            _disk.Heal();
            await Wait.UntilAsync(() => Directory.GetFiles(backups, "*.changes").Any(IsCopyOfPath), () => $"{path}: {silo.Output}");
        }
        Assert.Empty(Directory.GetFiles(backups, "*.tmp"));

        // A read error is no damage: the next attempt can have all writes.
        const string restore = "restore backups --data-dir out --wait 0";
        Assert.Contains(".changes", await AssertFailsAsync(silo, $"{restore} --accept-loss", Read, changes, FaultInjection.All));
        Assert.False(Directory.Exists(_folder.Combine("out")));
        Assert.Contains(": 11 znodes", (await RunAsync(silo, restore)).Text);

        bool IsCopyOfPath(string file) =>
            File.Exists($"{file}.copied") && File.ReadAllText(file).Contains(path, StringComparison.Ordinal);
    }

    [SiloFact]
    public async Task Lost_audit_lines_are_reported_and_later_ones_are_written()
    {
        string audit = _folder.Combine("audit.log");
        await using var silo = await StartAsync("--audit-enable", "true", "--audit-file", audit);
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        _disk.Fail(Write, audit);
        Assert.True((await client.CreateAsync("/during", null)).IsOk);
        await silo.ExpectOutputAsync("Cannot write to the audit file");
        _disk.Heal();
        Assert.True((await client.CreateAsync("/after", null)).IsOk);
        await Wait.UntilAsync(() => File.ReadAllText(audit).Contains("/after", StringComparison.Ordinal));
    }

    private Task<SiloProcess> StartAsync(params string[] arguments) =>
        SiloProcess.StartAsync(new SiloOptions { Arguments = arguments, Environment = _disk.Environment });

    private Task<ToolRun> RunAsync(SiloProcess silo, string command) => ToolRun.RunShellAsync(
        silo.HostAndPort, $"cd '{_folder.Path}' && export {Variables} COORDINATION_DIGEST=super:secret && coordination {command}");

    // Returns the error message.
    private async Task<string> AssertFailsAsync(SiloProcess silo, string command, FileCalls call, string pattern, int count)
    {
        _disk.Fail(call, pattern, count);
        var run = await RunAsync(silo, command);
        _disk.Heal();
        string outcome = $"{command} exited with {run.ExitCode} after [{string.Join(", ", _disk.FailedCalls)}]: {run.Error}";
        Assert.True(_disk.Hits > 0 && run.ExitCode is > 0 and < 128, $"{call} of {pattern}: {outcome}");
        Assert.True(run.Error.Length > 0 && !run.Error.Contains("   at ", StringComparison.Ordinal), outcome);
        return run.Error;
    }
}
