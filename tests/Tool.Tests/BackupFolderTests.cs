using System.Text.RegularExpressions;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Backups and logs of silos that are killed.</summary>
[Trait("Length", "long")]
public sealed partial class BackupFolderTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private SiloProcess _silo = null!;

    public async Task InitializeAsync() => _silo = await BackupSilo.StartProcessAsync();

    public async Task DisposeAsync()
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
            Expect(0, await ToolRun.RunAsync("", "restore", file, "--data-dir", file + "-data"));
            await using var restored = await BackupSilo.StartInAsync(file + "-data");
            Assert.Equal($"/a {data}\n", await ReadAsync(restored.ConnectionString, "/a"));
        }

        // A reader deletes an empty WAL, which a silo leaves if it is killed before its first checkpoint.
        string[] Contents() =>
        [
            .. Directory.GetFiles(_silo.DataDirectory).Where(static file => !file.EndsWith("-shm", StringComparison.Ordinal))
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
        await _silo.KillAsync();
        string restored = _files.Combine("data");
        Expect(0, await ToolRun.RunAsync("", "restore", file, "--data-dir", restored, "--log", _silo.DataDirectory, "--until", zxid));
        await using var silo = await BackupSilo.StartInAsync(restored);
        await using (var client = await ConnectAsync(silo.ConnectionString))
            Assert.Equal(["kept", "later", "zookeeper"], (await client.GetChildrenAsync("/")).Value.Order());

        var early = await ToolRun.RunAsync(
            "", "restore", file, "--data-dir", _files.Combine("early"), "--log", _silo.DataDirectory, "--until", "0x1");
        Expect(2, early);
        Assert.Contains("contains later writes than --until", early.Error);

        await using var other = await BackupSilo.StartInAsync(_files.Combine("new"));
        await CreateAsync(other.ConnectionString, "/a");
        var run = await ToolRun.RunAsync(
            "", "restore", file, "--data-dir", _files.Combine("other"), "--log", other.DataFolder);
        Expect(1, run);
        Assert.Contains("the log of --log does not continue the backup", run.Error);
    }

    [GeneratedRegex("\"czxid\": \"(0x[0-9a-f]+)\"")]
    private static partial Regex Zxid();
}
