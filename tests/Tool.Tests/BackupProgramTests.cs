using System.Diagnostics;
using System.Runtime.Versioning;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>The program that copies scheduled backups elsewhere.</summary>
[Trait("Length", "long")]
[UnsupportedOSPlatform("windows")]
public sealed class BackupProgramTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    private string Backups => _files.Combine("the backups");

    private string[] Options => ["--backup-dir", Backups, "--backup-program", _files.Combine("copy"), "--backup-changes", "false"];

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Ensemble_is_restored_from_S3_after_the_loss_of_all_servers()
    {
        var code = await DocumentationPage.ReadCodeAsync("docs/operate/backup.md");
        int port = FreePort.Take();
        string bucket = Directory.CreateDirectory(_files.Combine("s3/backups")).FullName;
        string rclone = $"env RCLONE_S3_PROVIDER=Other RCLONE_S3_ENDPOINT=http://127.0.0.1:{port} "
            + "RCLONE_S3_ACCESS_KEY_ID=tester RCLONE_S3_SECRET_ACCESS_KEY=password rclone";
        using var stopping = new CancellationTokenSource();
        var serving = ClientProgram.RunAsync(
            new ProcessStartInfo(
                "rclone", ["serve", "s3", _files.Combine("s3"), "--addr", $"127.0.0.1:{port}", "--auth-key", "tester,password"]),
            "rclone", TimeSpan.FromMinutes(5), static _ => Task.FromResult<string?>(null), stopping.Token);
        try
        {
            WriteProgram(code["sh"].Single(static block => block[0] == '#').Replace("rclone", rclone));
            var options = ClusterOptions.LongTimeouts with { Arguments = _ => [.. Options, "--backup-interval", "2s"] };
            await using (var cluster = await TestCluster.StartAsync(ClusterMode.Ensemble, options))
            {
                await CreateAsync(cluster.Silos[0].HostAndPort, "/shop");
                string written = $"{options.Name}-{DateTime.UtcNow.AddSeconds(1):yyyyMMdd'T'HHmmss}";
                await Wait.UntilAsync(
                    () => serving.IsCompleted || Find("*.copied").Any(file => string.CompareOrdinal(file, written) > 0),
                    () => cluster.Output);
            }
            Directory.Delete(Backups, recursive: true);
            Assert.NotEmpty(Directory.GetFiles(Path.Combine(bucket, "shop")));
            string restore = code["sh"].Single(static block => block.Contains("rclone copy :s3:")).Replace("rclone", rclone);
            Expect(0, await ToolRun.RunShellAsync("", $"cd '{_files.Path}'\n{restore}"));
            await FetchAsAfterDisasterAsync(port);

            // The program must not try to create a bucket, which most keys may not do.
            string copy = $"cd '{_files.Path}'; : >empty; sed s/s3:backups/s3:other/ copy | sh -s empty";
            Assert.NotEqual(0, (await ToolRun.RunShellAsync("", copy)).ExitCode);
            Assert.False(Directory.Exists(_files.Combine("s3/other")));
        }
        finally
        {
            await stopping.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        }
        await using var restored = await BackupSilo.StartInAsync(_files.Combine("restored"));
        Assert.Equal("/shop shop\n", await ReadAsync(restored.ConnectionString, "/shop"));
    }

    [Theory]
    [InlineData("yes 'the secret' | head -c 1000000; exit 3", "has exited with 3")]
    [InlineData("echo the secret >&2; sleep 600", "was killed after 1 s")]
    public async Task Failure_is_a_finding_until_the_program_succeeds(string script, string cause)
    {
        WriteProgram($"#!/bin/sh\n[ -e \"$0.mended\" ] && exit\n{script}");
        await using var silo = await StartWithDataAsync(
            [.. Options, "--backup-interval", "2s", "--backup-keep", "3", "--backup-program-timeout", "1s"]);
        string findings = "";
        await Wait.UntilAsync(async () => (findings = await DiagnoseAsync(silo)).Contains(cause), () => findings);
        Assert.Contains("failing-task", findings);
        Assert.DoesNotContain("the secret", findings);
        await silo.ExpectOutputAsync("the secret");
        await Wait.UntilAsync(() => Find("*.backup").Length >= 3, "the backups continue without their copies");
        await File.WriteAllTextAsync(_files.Combine("copy.mended"), "");
        await Wait.UntilAsync(async () => Find("*.copied").Length >= 3 && !(await DiagnoseAsync(silo)).Contains("backup program"));
    }

    [Fact]
    public async Task First_failure_after_a_restart_is_a_finding()
    {
        WriteProgram("#!/bin/sh\nexit 1");
        await using var silo = await StartWithDataAsync(Options);
        await silo.ExpectOutputAsync("has exited with 1");
        await silo.KillAsync();
        await silo.StartAgainAsync();
        string findings = "";
        await Wait.UntilAsync(async () => (findings = await DiagnoseAsync(silo)).Contains("has exited with 1"), () => findings);
        // Other tasks are reported after 10 s.
        Assert.Matches(@"has been failing for \d s", findings);
    }

    [LinuxFact]
    public async Task Killed_silo_ends_its_program()
    {
        string held = _files.Combine("copy.lock");
        WriteProgram("#!/bin/sh\nexec 9> \"$0.lock\"\nflock 9\ntouch \"$0.started\"\nexec sleep 600");
        await using var silo = await StartWithDataAsync(Options);
        await Wait.UntilAsync(() => File.Exists(_files.Combine("copy.started")));
        Assert.False(IsLockFree());

        await silo.KillAsync();

        await Wait.UntilAsync(IsLockFree);

        bool IsLockFree() => ChildProcess.Run(new ProcessStartInfo("flock", ["--nonblock", held, "true"])).ExitCode == 0;
    }

    [Fact]
    public async Task Damaged_backup_is_not_copied_and_a_moved_one_is_not_written_again()
    {
        WriteProgram("#!/bin/sh\necho \"$1\" >> \"$0.files\"\nrm \"$1\"");
        await using var silo = await StartWithDataAsync(Options);
        await Wait.UntilAsync(() => Find("*.copied").Length == 1);
        string copied = Path.Combine(Backups, Path.GetFileNameWithoutExtension(Find("*.copied")[0]));
        string earlier = $"coordination-20200101T000000Z{copied[copied.LastIndexOf('-')..]}";
        await File.WriteAllTextAsync(Path.Combine(Backups, earlier), "damaged");
        await silo.KillAsync();
        await silo.StartAgainAsync();
        await Wait.UntilAsync(async () => (await DiagnoseAsync(silo)).Contains("is not a backup"), () => silo.Output);
        Assert.Equal([copied], await File.ReadAllLinesAsync(_files.Combine("copy.files")));
    }

    [Fact]
    public async Task Program_that_moves_a_backup_and_fails_causes_a_finding_but_no_other_backup()
    {
        WriteProgram("#!/bin/sh\necho \"$1\" >> \"$0.files\"\nrm \"$1\"\nexit 1");
        await using var silo = await StartWithDataAsync(Options);
        await silo.ExpectOutputAsync("has exited with 1");
        await silo.KillAsync();
        await silo.StartAgainAsync();
        await Wait.UntilAsync(async () => (await DiagnoseAsync(silo)).Contains("has moved a backup"), () => silo.Output);
        Assert.Empty(Find("*.backup"));
        Assert.Single(await File.ReadAllLinesAsync(_files.Combine("copy.files")));
    }

    [Theory]
    [InlineData("--backup-program needs --backup-dir")]
    [InlineData("--backup-program needs --backup-changes", "--backup-dir", "backups", "--backup-program", "/bin/true")]
    [InlineData("--backup-changes needs --backup-dir", "--backup-changes", "true")]
    [InlineData("--backup-changes is 60, but must be true, false, or a time from 1000 to", "--backup-changes", "60")]
    [InlineData("must be the path of an existing file, without arguments", "--backup-dir", "backups")]
    public async Task Unusable_program_is_rejected_at_the_start(string message, params string[] arguments)
    {
        var run = await ToolRun.RunAsync("", ["serve", "--backup-program", "rclone copy", .. arguments]);
        Expect(1, run);
        Assert.Contains(message, run.Error);
    }

    private static async Task<SiloProcess> StartWithDataAsync(string[] options)
    {
        var silo = await BackupSilo.StartProcessAsync(options);
        await CreateAsync(silo.HostAndPort, "/shop");
        return silo;
    }

    private static Task<string> DiagnoseAsync(SiloProcess silo) =>
        FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout);

    private string[] Find(string pattern) =>
        Directory.Exists(Backups) ? [.. Directory.GetFiles(Backups, pattern).Select(static file => Path.GetFileName(file))] : [];

    // Root has no configuration of rclone, only the variables that deployment.md gives to the service.
    private async Task FetchAsAfterDisasterAsync(int port)
    {
        await File.WriteAllTextAsync(_files.Combine("options.env"), $"""
            RCLONE_S3_PROVIDER=Other
            RCLONE_S3_ENDPOINT=http://127.0.0.1:{port}
            RCLONE_S3_ACCESS_KEY_ID=tester
            RCLONE_S3_SECRET_ACCESS_KEY='password'
            """);
        string steps = await DocumentationPage.ReadBlockAsync("docs/operate/disasters.md", "rclone copy");
        string fetch = steps.Split('\n').Single(static line => line.Contains("rclone copy")).Replace("/etc/coordination", "..");
        string home = Directory.CreateDirectory(_files.Combine("home")).FullName;
        Expect(0, await ToolRun.RunShellAsync("", $"cd '{home}' && {fetch} && ls backups/*.backup"));
    }

    private void WriteProgram(string script)
    {
        File.WriteAllText(_files.Combine("copy"), script);
        File.SetUnixFileMode(_files.Combine("copy"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
