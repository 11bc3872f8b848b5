using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Backups of a running silo.</summary>
public sealed partial class BackupTests(BackupTests.Source source) : IClassFixture<BackupTests.Source>, IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    [Trait("Length", "long")]
    public Task Backup_examples_print_what_the_documentation_shows() => CoordinatingShell.CheckExamplesAsync(
        "docs/operate/backup.md", source.Silo.ConnectionString, static output => Number().Replace(output, "N").Trim('\n'));

    [Fact]
    public async Task Restored_backup_has_the_same_znodes()
    {
        string server = source.Silo.ConnectionString;
        await CreateAsync(server, "/saved", "/saved/a");
        await BackupSilo.RunAsync(server, "backup", _files.Combine("file"));
        await BackupSilo.RunAsync("", "verify", _files.Combine("file"));
        await BackupSilo.RunAsync("", "restore", _files.Combine("file"), "--data-dir", _files.Combine("data"), "--wait", "0");
        await using var restored = await BackupSilo.StartInAsync(_files.Combine("data"));
        Assert.Equal("/saved saved\n/saved/a a\n", await ReadAsync(restored.ConnectionString, "/saved"));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Backup_contains_all_acknowledged_writes_under_load()
    {
        var acknowledged = new ConcurrentDictionary<string, int>();
        string server = source.Silo.ConnectionString;
        for (int backup = 0; backup < 3; backup++)
        {
            int earlier = acknowledged.Count;
            using var stopping = new CancellationTokenSource();
            var writing = Enumerable.Range(8 * backup, 8).Select(writer => WriteAsync(writer, acknowledged, stopping.Token)).ToArray();
            await Wait.UntilAsync(() => acknowledged.Count > earlier + 500 || writing.Any(static writer => writer.IsCompleted));
            var before = acknowledged.ToArray();
            string file = _files.Combine($"{backup}.backup");
            await BackupSilo.RunAsync(server, "backup", file);
            // The writers would only slow down the checks.
            await stopping.CancelAsync();
            await Task.WhenAll(writing);
            await BackupSilo.RunAsync("", "restore", file, "--data-dir", _files.Combine($"{backup}"), "--wait", "0");
            await using var restored = await BackupSilo.StartInAsync(_files.Combine($"{backup}"));
            await using var client = await ConnectAsync(restored.ConnectionString);
            foreach (var (path, version) in before)
                Assert.True((await client.ExistsAsync(path)).Value.Version >= version, path);
        }
        Assert.True(acknowledged.Count > 100);

        await BackupSilo.RunAsync(server, "backup", _files.Combine("last"));
        await BackupSilo.RunAsync("", "verify", _files.Combine("last"));
        await BackupSilo.RunAsync("", "restore", _files.Combine("last"), "--data-dir", _files.Combine("last-data"), "--wait", "0");
        await using var last = await BackupSilo.StartInAsync(_files.Combine("last-data"));
        Assert.Equal(await BackupSilo.ReadAsync(server), await BackupSilo.ReadAsync(last.ConnectionString));
    }

    [Fact]
    public async Task Backup_deletes_only_what_a_killed_one_has_left()
    {
        string file = _files.Combine("file");
        var (abandoned, open, recent) = (TemporaryOf(file), TemporaryOf(file), TemporaryOf(file));
        string[] kept = [open, recent, $"{file}.tmp", $"{file}.mine.tmp", TemporaryOf($"{file}.other")];
        foreach (string each in kept.Append(abandoned))
        {
            await File.WriteAllTextAsync(each, "incomplete");
            File.SetLastWriteTimeUtc(each, DateTime.UtcNow.AddMinutes(each == recent ? -50 : -70));
        }
        await using var writer = new FileStream(open, FileMode.Open, FileAccess.Write);

        await BackupSilo.RunAsync(source.Silo.ConnectionString, "backup", file);

        Assert.Equal(kept.Append(file).Order(), Directory.GetFiles(_files.Path).Order());

        static string TemporaryOf(string target) => $"{target}.{Guid.NewGuid():N}.tmp";
    }

    [Fact]
    public async Task Verify_deletes_no_existing_files()
    {
        string file = _files.Combine("existing");
        await File.WriteAllTextAsync(file, "");
        var run = await ToolRun.RunAsync("", "verify", file, "--in", _files.Path);
        Expect(2, run);
        Assert.Equal($"coordination: {_files.Path} is not empty\n", run.Error.ReplaceLineEndings("\n"));
        Assert.True(File.Exists(file));
    }

    [Fact]
    public async Task Inspect_shows_what_uses_the_space()
    {
        await CreateAsync(source.Silo.ConnectionString, "/a", "/a/long-name", "/a-b", "/b");
        string file = _files.Combine("file");
        await BackupSilo.RunAsync(source.Silo.ConnectionString, "backup", file);
        string text = await BackupSilo.RunAsync("", "inspect", file, "--top", "100000");
        Assert.Contains("\norigin", "\n" + text);
        Assert.Matches(@"\n +10 +2  /a\n", text);
        Assert.Matches(@"\n +3 +1  /a-b\n", text);
        var piped = await ToolRun.RunWithInputAsync("", await File.ReadAllBytesAsync(file), "inspect", "-", "--top", "100000");
        Assert.Equal(text, piped.Text);
    }

    [Fact]
    public async Task Backup_needs_the_superuser()
    {
        var run = await ToolRun.RunAsync(source.Silo.ConnectionString, "backup", _files.Combine("file"));
        Expect(5, run);
        Assert.Contains("a backup needs the superuser", run.Error);
        Assert.Empty(Directory.GetFiles(_files.Path));
    }

    private async Task WriteAsync(int writer, ConcurrentDictionary<string, int> acknowledged, CancellationToken cancellationToken)
    {
        await using var client = await ConnectAsync(source.Silo.ConnectionString);
        Assert.True((await client.CreateAsync($"/ephemeral-{writer}", [], CreateMode.Ephemeral)).IsOk);
        var random = new Random(writer);
        for (int i = 0; !cancellationToken.IsCancellationRequested; i++)
        {
            string path = $"/{writer}-{i}";
            Assert.True((await client.CreateAsync(path, new byte[random.Next(2000)])).IsOk);
            acknowledged[path] = 0;
            string older = $"/{writer}-{random.Next(i + 1)}";
            acknowledged[older] = (await client.SetDataAsync(older, [(byte)i])).Value.Version;
        }
        // The restored parent of an ephemeral znode would have another Stat.
        Assert.True((await client.CloseSessionAsync()).IsOk);
    }

    [GeneratedRegex("0x[0-9a-f]+|[0-9]+(?= (znodes|bytes))")]
    private static partial Regex Number();

    /// <summary>The silo that all tests of the class back up.</summary>
    public sealed class Source : IAsyncLifetime
    {
        public TestSilo Silo { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Silo = await BackupSilo.StartAsync();

        public async ValueTask DisposeAsync() => await Silo.DisposeAsync();
    }
}
