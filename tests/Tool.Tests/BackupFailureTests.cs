using System.Runtime.Versioning;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Damaged files, full disks, and commands that are killed.</summary>
[Trait("Length", "long")]
[UnsupportedOSPlatform("windows")]
public sealed class BackupFailureTests(BackupFailureTests.Backup backup) : IClassFixture<BackupFailureTests.Backup>, IDisposable
{
    private readonly TemporaryDirectory _files = new();

    private string Data => _files.Combine("data");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Damaged_file_is_reported_and_leaves_no_data()
    {
        int seed = Environment.TickCount;
        var random = new Random(seed);
        byte[] content = await File.ReadAllBytesAsync(backup.File);
        string damaged = _files.Combine("damaged");
        for (int run = 0; run < 4; run++)
        {
            byte[] changed = [.. content];
            int position = random.Next(content.Length);
            changed[position]++;
            await CheckAsync(changed, $"byte {position} changed, seed {seed}");
            int length = random.Next(8, content.Length);
            await CheckAsync(content[..length], $"it ends after {length} bytes");
        }

        async Task CheckAsync(byte[] bytes, string what)
        {
            await File.WriteAllBytesAsync(damaged, bytes);
            foreach (string[] command in (string[][])[["verify", damaged], ["restore", damaged, "--data-dir", Data]])
            {
                var run = await ToolRun.RunAsync("", command);
                Assert.True(run.ExitCode == 1 && run.Error.StartsWith($"coordination: {damaged} is ", StringComparison.Ordinal), $"{what}: {run}");
                Assert.Single(run.Error.TrimEnd().Split('\n'));
            }
            Assert.False(Directory.Exists(Data));
        }
    }

    [Fact]
    public async Task Full_disk_is_reported_and_leaves_no_data()
    {
        var written = await ToolRun.RunAsync("", "backup", "/dev/full", "--data-dir", backup.DataFolder);
        Expect(1, written);
        Assert.Contains("No space left on device", written.Error);

        Directory.CreateDirectory(Data);
        // A file system of its own, which only these commands see.
        var run = await ToolRun.RunShellAsync(
            "", $"unshare -rm bash -c 'mount -t tmpfs -o size=1m none {Data} "
            + $"&& {{ coordination backup {Data}/file --data-dir {backup.DataFolder}; echo $?; "
            + $"coordination restore {backup.File} --data-dir {Data}/restored --wait 0; echo $?; "
            + $"find {Data} -type f -size +0; }}'");
        Assert.Equal("1\n1\n", run.Text);
        Assert.Equal(2, run.Error.TrimEnd().Split('\n').Length);
    }

    [Fact]
    public async Task Killed_restore_leaves_nothing_that_a_silo_would_open()
    {
        int interrupted = 0;
        for (int milliseconds = 100; ; milliseconds += 50)
        {
            await ToolRun.RunShellAsync(
                "",
                $"timeout -s KILL {milliseconds / 1000.0} {ToolRun.CommandLine} restore {backup.File} --data-dir {Data} --wait 0");
            // The last step of a restore. The process may be killed after it.
            if (File.Exists(Path.Combine(Data, "log.db")))
                break;
            if (!Directory.Exists(Data) || Directory.GetFileSystemEntries(Data) is [])
                continue;
            if (interrupted++ > 0)
            {
                var exception = await Assert.ThrowsAnyAsync<Exception>(() => BackupSilo.StartInAsync(Data));
                Assert.Contains("is not complete: repeat it", exception.Message);
                continue;
            }
            await using var silo = SiloProcess.Launch(new SiloOptions { DataDirectory = Data });
            Assert.Equal(1, await silo.WaitForExitAsync(TimeSpan.FromSeconds(60)));
            Assert.Contains("is not complete: repeat it", silo.StandardError);
        }
        Assert.True(interrupted > 0);
        await using var restored = await BackupSilo.StartInAsync(Data);
        await using var client = await ConnectAsync(restored.ConnectionString);
        Assert.Equal(backup.Znodes, (await client.ExistsAsync("/many")).Value.NumChildren);
    }

    [Fact]
    public async Task Killed_backup_keeps_the_previous_file()
    {
        string file = _files.Combine("file");
        await File.WriteAllTextAsync(file, "previous");
        // The process may be killed after it has replaced the file.
        for (int milliseconds = 100; await File.ReadAllTextAsync(file) == "previous"; milliseconds += 50)
        {
            await ToolRun.RunShellAsync(
                "", $"timeout -s KILL {milliseconds / 1000.0} {ToolRun.CommandLine} backup {file} --data-dir {backup.DataFolder}");
        }
        Expect(0, await ToolRun.RunAsync("", "inspect", file));
    }

    /// <summary>A backup of some megabytes, and the data folder of its silo, which is stopped.</summary>
    public sealed class Backup : IAsyncLifetime
    {
        private readonly TemporaryDirectory _files = new();
        private TestSilo _silo = null!;

        public int Znodes => 30_000;

        public string File => _files.Combine("file");

        public string DataFolder => _silo.DataFolder;

        public async ValueTask InitializeAsync()
        {
            _silo = await BackupSilo.StartAsync();
            string znodes = string.Concat(Enumerable.Range(0, Znodes).Select(static i => $",\"/many/{i}\":\"{new string('x', 100)}\""));
            await System.IO.File.WriteAllTextAsync(_files.Combine("many.json"), $"{{\"/many\":\"\"{znodes}}}");
            await BackupSilo.RunAsync(_silo.ConnectionString, "import", _files.Combine("many.json"));
            await BackupSilo.RunAsync(_silo.ConnectionString, "backup", File);
            await _silo.StopAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await _silo.DisposeAsync();
            _files.Dispose();
        }
    }
}
