using System.Text.RegularExpressions;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Backups and logs of silos that are killed.</summary>
[Trait("Length", "long")]
public sealed partial class BackupFolderTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private SiloProcess _silo = null!;

    public async ValueTask InitializeAsync() => _silo = await BackupSilo.StartProcessAsync();

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _files.Dispose();
    }

    [Fact]
    public async Task Data_folder_is_backed_up_while_its_silo_runs_and_after_a_kill()
    {
        await CreateAsync(_silo.HostAndPort, "/a", "running"u8.ToArray());
        await CheckAsync("running");
        await using (var client = await ConnectAsync(_silo.HostAndPort))
            Assert.True((await client.SetDataAsync("/a", "killed"u8.ToArray())).IsOk);
        await _silo.KillAsync();
        string[] before = Contents();
        await CheckAsync("killed");
        Assert.Equal(before, Contents());
        await using var again = await BackupSilo.StartInAsync(_silo.DataDirectory);
        Assert.Equal("/a killed\n", await ReadAsync(again.ConnectionString, "/a"));

        async Task CheckAsync(string data)
        {
            string file = _files.Combine(data);
            Expect(0, await ToolRun.RunAsync("", "backup", file, "--data-dir", _silo.DataDirectory));
            Expect(0, await ToolRun.RunAsync("", "restore", file, "--data-dir", file + "-data", "--wait", "0"));
            await using var restored = await BackupSilo.StartInAsync(file + "-data");
            Assert.Equal($"/a {data}\n", await ReadAsync(restored.ConnectionString, "/a"));
        }

        // A reader deletes an empty WAL, which a silo leaves if it is killed before its first checkpoint.
        string[] Contents() =>
        [
            .. Directory.GetFiles(_silo.DataDirectory, "*", SearchOption.AllDirectories)
                .Where(static file => !file.EndsWith("-shm", StringComparison.Ordinal))
                .Where(static file => !file.EndsWith("-wal", StringComparison.Ordinal) || new FileInfo(file).Length > 0).Order()
                .Select(static file => $"{file} {Convert.ToHexString(File.ReadAllBytes(file))}"),
        ];
    }

    [Fact]
    public async Task Later_writes_are_restored_from_the_log_of_a_stopped_silo()
    {
        await CreateAsync(_silo.HostAndPort, "/kept");
        string file = _files.Combine("file");
        await BackupSilo.RunAsync(_silo.HostAndPort, "backup", file);
        string stat = await BackupSilo.RunAsync(_silo.HostAndPort, "create", "/later", "--output", "json");
        string zxid = Zxid().Match(stat).Groups[1].Value;
        await DeleteAsync(_silo.HostAndPort, "/kept");
        string later = _files.Combine("later");
        await BackupSilo.RunAsync(_silo.HostAndPort, "backup", later);
        await _silo.KillAsync();
        string restored = _files.Combine("data");
        Expect(0, await ToolRun.RunAsync(
            "", "restore", file, "--data-dir", restored, "--log", _silo.DataDirectory, "--until", zxid, "--wait", "0"));
        await using var silo = await BackupSilo.StartInAsync(restored);
        await using (var client = await ConnectAsync(silo.ConnectionString))
            Assert.Equal(["kept", "later", "zookeeper"], (await client.GetChildrenAsync("/")).Value.Order());

        var early = await ToolRun.RunAsync(
            "", "restore", later, "--data-dir", _files.Combine("early"), "--log", _silo.DataDirectory, "--until", zxid);
        Expect(2, early);
        Assert.Matches("contains later writes than --until.*Use an earlier backup", early.Error);

        await using var other = await BackupSilo.StartInAsync(_files.Combine("new"));
        await CreateAsync(other.ConnectionString, "/a");
        var run = await ToolRun.RunAsync(
            "", "restore", file, "--data-dir", _files.Combine("other"), "--log", other.DataFolder);
        Expect(1, run);
        Assert.Contains("the log of --log does not continue the backup", run.Error);
    }

    [Fact]
    public async Task Damaged_history_is_a_finding_and_a_new_backup_has_all_writes()
    {
        await CreateAsync(_silo.HostAndPort, "/a", "intact"u8.ToArray());
        // A start verifies the last frame, and a stop completes the checkpoint.
        await CreateAsync(_silo.HostAndPort, [.. Enumerable.Range(0, 20).Select(static i => $"/later-{i}")]);
        Assert.Equal(0, await _silo.TerminateAsync(Wait.Timeout));
        string file = DataFiles.DamageLog(_silo.DataDirectory, "intact");
        await _silo.StartAgainAsync();

        var history = await ToolRun.RunAsync(_silo.HostAndPort, ["history", "/a", .. BackupSilo.Superuser]);

        Assert.NotEqual(0, history.ExitCode);
        await Wait.UntilAsync(async () => (await FourLetterWord.AskAsync(_silo.ClientEndPoint, "diag", Wait.Timeout))
            .Contains($"{Path.GetFileName(file)}: the row at", StringComparison.Ordinal));
        await BackupSilo.RunAsync(_silo.HostAndPort, "backup", _files.Combine("file"));
        await BackupSilo.RunAsync("", "restore", _files.Combine("file"), "--data-dir", _files.Combine("data"), "--wait", "0");
        await using var restored = await BackupSilo.StartInAsync(_files.Combine("data"));
        Assert.Equal("/a intact\n", await ReadAsync(restored.ConnectionString, "/a"));
    }

    [GeneratedRegex("\"czxid\": \"(0x[0-9a-f]+)\"")]
    private static partial Regex Zxid();
}
