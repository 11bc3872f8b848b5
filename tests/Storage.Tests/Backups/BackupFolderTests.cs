using System.Security.Cryptography;
using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Storage.Folders;

namespace Coordination.Storage.Tests.Backups;

/// <summary>The folder with scheduled backups.</summary>
public sealed class BackupFolderTests : IDisposable
{
    private static readonly DateTimeOffset s_time = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    private readonly TempFolder _temp = new();

    private string Path => _temp.File("backups");

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task Copied_backup_is_deleted_before_an_older_one_that_is_not()
    {
        var folder = new BackupFolder(Path, "one", "a");
        for (int hour = 0; hour < 3; hour++)
            await WriteAsync(folder, hour);
        folder.FindUncopied()[..2].ForEach(static file => BackupFolder.Mark(file + BackupFolder.Copied));

        folder.Trim(2, s_time.AddHours(2));

        Assert.Equal(
            ["one-20260131T120000Z-a.backup", "one-20260131T140000Z-a.backup"],
            Files().Where(static name => name!.EndsWith(BackupFolder.Suffix, StringComparison.Ordinal)));
    }

    [Fact]
    public void Copied_change_file_is_deleted_before_an_older_one_that_is_not()
    {
        var folder = new BackupFolder(Directory.CreateDirectory(Path).FullName, "one", "a");
        string[] files =
            [.. Enumerable.Range(0, 3).Select(static i => $"one-20260131T120000Z-a-00000007-{i}-{i + 1}-00000000.changes")];
        Array.ForEach(files, name => File.WriteAllBytes(System.IO.Path.Combine(Path, name), new byte[20 << 20]));
        BackupFolder.Mark(System.IO.Path.Combine(Path, files[1] + BackupFolder.Copied));
        var changes = new ChangeFolder(folder, hasProgram: true) { MeasureSpace = static _ => new(1L << 28, 140 << 20, 0) };

        var links = new ChangeRetention(changes, kept: 7, TimeSpan.Zero).Trim(chain: 7, s_time);

        Assert.Equal([files[0], files[1] + BackupFolder.Copied, files[2]], Files());
        Assert.Equal(3, links.Count);
    }

    [Fact]
    public async Task Folder_keeps_the_latest_backups_and_other_files()
    {
        var folder = new BackupFolder(Path, "one", "a");
        Assert.Null(folder.FindLatest(s_time));
        for (int hour = 0; hour < 4; hour++)
            await WriteAsync(folder, hour);
        await WriteAsync(new BackupFolder(Path, "one-more", "a"), 0);
        folder.Trim(2, s_time.AddHours(3));
        Assert.Equal(
            ["one-20260131T140000Z-a.backup", "one-20260131T150000Z-a.backup", "one-more-20260131T120000Z-a.backup"], Files());
        Assert.Equal(s_time.AddHours(3), folder.FindLatest(s_time.AddDays(1)));
        // The clock was wrong.
        Assert.Equal(s_time.AddHours(2), folder.FindLatest(s_time.AddHours(2.5)));
    }

    [Fact]
    public async Task Extra_backups_have_their_own_limit_and_postpone_no_scheduled_one()
    {
        var folder = new BackupFolder(Path, "one", "a");
        int[] Hours(string suffix) => [.. Files().OfType<string>().Where(name => name.EndsWith(suffix, StringComparison.Ordinal))
            .Select(static name => (int)(BackupFolder.ParseTime(name[4..20])!.Value - s_time).TotalHours)];
        async Task AddAsync(int hour, bool isExtra)
        {
            await folder.WriteAsync(s_time.AddHours(hour), static _ => Task.CompletedTask, isExtra);
            folder.Trim(4, s_time.AddHours(hour));
        }
        for (int hour = 0; hour < 10; hour++)
            await AddAsync(hour, isExtra: hour >= 4);
        Assert.Equal([0, 1, 2, 3, 7, 8, 9], Hours(".backup"));
        Assert.Equal([7, 8, 9], Hours(".extra"));
        Assert.Equal(s_time.AddHours(3), folder.FindLatestScheduled(s_time.AddDays(1)));

        for (int hour = 10; hour < 14; hour++)
            await AddAsync(hour, isExtra: false);
        Assert.Equal([10, 11, 12, 13], Hours(""));
    }

    [Fact]
    public async Task Backup_from_a_wrong_clock_displaces_no_new_one()
    {
        var folder = new BackupFolder(Path, "one", "a");
        foreach (int hour in (int[])[0, 9, 1])
            await WriteAsync(folder, hour);
        folder.Trim(1, s_time.AddHours(1));
        Assert.Equal(["one-20260131T130000Z-a.backup", "one-20260131T210000Z-a.backup"], Files());
    }

    [Fact]
    public async Task Failed_backup_leaves_no_file_and_the_next_one_deletes_what_a_killed_silo_left()
    {
        var folder = new BackupFolder(Path, "one", "a");
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => folder.WriteAsync(s_time, static _ => throw new InvalidOperationException()));
        Assert.Empty(Files());
        string[] left = ["one-20260131T110000Z-a.backup.tmp", "one-more-20260131T110000Z-a.backup.tmp"];
        foreach (string name in left)
            await File.WriteAllTextAsync(System.IO.Path.Combine(Path, name), "");
        await WriteAsync(folder, 0);
        Assert.Equal(["one-20260131T120000Z-a.backup", left[1]], Files());
    }

    [Fact]
    public async Task Services_of_one_name_ignore_the_files_of_each_other()
    {
        var first = await OpenAsync("first");
        DataFiles.Copy(_temp.File("first"), _temp.File("copy"));
        await WriteAsync(first, 0);
        Assert.Equal(s_time, (await OpenAsync("first")).FindLatest(s_time));
        Directory.Delete(_temp.File("first"), recursive: true);
        // An earlier version wrote it, for any service.
        await File.WriteAllTextAsync(System.IO.Path.Combine(Path, "one-20260131T110000Z.backup"), "");

        foreach (var other in (BackupFolder[])[await OpenAsync("copy"), await OpenAsync("first")])
        {
            Assert.Null(other.FindLatest(s_time));
            await WriteAsync(other, 0);
            await WriteAsync(other, 1);
            other.Trim(1, s_time.AddHours(1));
        }
        Assert.Equal(s_time, first.FindLatest(s_time.AddHours(1)));
        Assert.Equal(4, Files().Count());
    }

    [Fact]
    public async Task Trailing_slash_changes_no_id_and_an_id_of_an_earlier_version_stays()
    {
        string id = (await OpenAsync("data")).Service;
        Assert.Equal(id, (await OpenAsync("data/")).Service);

        string earlier;
        await using (var store = DataFolder.Open(_temp.File("data"), Genesis.State, []))
        {
            byte[] place = Encoding.UTF8.GetBytes($"backups of {_temp.File("data")}{System.IO.Path.DirectorySeparatorChar}");
            earlier = Convert.ToHexStringLower(HMACSHA256.HashData(store.TicketKey.Span, place), 0, 4);
        }
        await WriteAsync(new BackupFolder(Path, "one", earlier), 0);
        Assert.Equal([earlier, earlier], [(await OpenAsync("data")).Service, (await OpenAsync("data/")).Service]);
        await WriteAsync(new BackupFolder(Path, "one", id), 1);
        Assert.Equal(id, (await OpenAsync("data/")).Service);
    }

    private static Task WriteAsync(BackupFolder folder, int hour) =>
        folder.WriteAsync(s_time.AddHours(hour), static stream => stream.WriteAsync(new byte[] { 1 }).AsTask());

    private async Task<BackupFolder> OpenAsync(string data)
    {
        await using var store = DataFolder.Open(_temp.File(data), Genesis.State, Genesis.Znodes());
        return BackupFolder.Of(Path, "one", store);
    }

    private IEnumerable<string?> Files() => Directory.GetFiles(Path).Select(System.IO.Path.GetFileName).Order(StringComparer.Ordinal);
}
