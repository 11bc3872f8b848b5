using Coordination.Server.Backups;
using Coordination.Storage;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Server.Tests.Replicas.Backups;

/// <summary>When a leader writes and deletes change files, and when it begins a new chain.</summary>
public sealed class ChangeRecorderTests : IAsyncLifetime
{
    private readonly RecordedService _service = new();

    private ChangeRecorder Recorder => _service.Recorder;

    public async ValueTask InitializeAsync() => await _service.SaveAsync("/a", "/b");

    public async ValueTask DisposeAsync() => await _service.DisposeAsync();

    [Fact]
    public async Task File_needs_the_interval_and_the_write_of_a_client()
    {
        await _service.WriteAsync(Writes.Set("/a", "1"));
        Assert.False(Recorder.WriteIfDue(default));
        _service.Time.Advance(RecordedService.Interval);
        Assert.True(Recorder.WriteIfDue(default));

        await _service.WriteAsync(Writes.Multi(Writes.Create("/zookeeper/orleans"), Writes.Create("/zookeeper/orleans/members")));
        _service.Time.Advance(TimeSpan.FromHours(1));
        Assert.False(Recorder.WriteIfDue(default));
        await _service.WriteAsync(Writes.Take("numbers", 1));
        Assert.True(Recorder.WriteIfDue(default));
    }

    [Fact]
    public async Task Former_leader_writes_a_file_only_for_writes_that_its_folder_lacks()
    {
        long saved = _service.Replica.Tail.Position;
        await _service.WriteAsync(Writes.Set("/a", "1"));
        long unsaved = _service.Replica.Tail.Position;
        Assert.False(Recorder.WriteAfterLead(saved, default));
        Assert.True(Recorder.WriteAfterLead(unsaved, default));

        await _service.WriteAsync(Writes.Set("/a", "2"));
        Assert.False(Recorder.WriteAfterLead(unsaved, default));
        Recorder.Suspend();
        Assert.False(Recorder.WriteAfterLead(_service.Replica.Tail.Position, default));
    }

    [Theory]
    [InlineData("counter")]
    [InlineData("root")]
    [InlineData("deleted")]
    [InlineData("reserved")]
    public async Task Service_is_empty_until_any_write_of_a_client(string write)
    {
        await using var empty = new RecordedService();
        await empty.WriteAsync(Writes.Create("/zookeeper/orleans"));
        Assert.False(ClientWrites.AreIn(empty.Replica));
        await empty.WriteAsync(write switch
        {
            "counter" => Writes.Take("numbers", 1),
            "root" => Writes.Set("/", "data"),
            "deleted" => Writes.Multi(Writes.Create("/a"), Writes.Delete("/a")),
            _ => Writes.Create("/zookeeper/mine"),
        });
        Assert.True(ClientWrites.AreIn(empty.Replica));
    }

    [Fact]
    public async Task Heavy_load_gets_its_files_before_the_log_is_trimmed()
    {
        _service.LogRetention = 1 << 20;
        for (int i = 0; i < 3; i++)
            await _service.WriteAsync(Writes.Set("/a", new byte[300_000]));
        Assert.Equal([true, true, false], Enumerable.Range(0, 3).Select(_ => Recorder.WriteIfDue(default)).ToArray());
        Assert.False(Recorder.NeedsBackup(default));
    }

    [Fact]
    public async Task Trimmed_rows_begin_a_new_chain()
    {
        for (int i = 0; i < 3; i++)
            await _service.WriteAsync(Writes.Set("/a", $"{i}"));
        await _service.Log.TrimAsync(_service.Replica.Tail.Position, default);
        Assert.Throws<LogHistoryChangedException>(() => Recorder.WriteIfDue(default));
        _service.Time.Advance(RecordedService.Interval);
        Assert.True(Recorder.NeedsBackup(default));
        Assert.Equal(RecordedService.Interval + TimeSpan.FromSeconds(2), Recorder.Uncopied.Age);
    }

    [Fact]
    public async Task Leader_continues_the_chain_in_its_folder_only_for_the_same_history()
    {
        await using var clone = await _service.CloneAsync();
        await clone.WriteAsync(Writes.Create("/staging"));
        await _service.SaveAsync("/c");
        _service.Lead("first");
        Assert.False(Recorder.NeedsBackup(default));
        clone.Lead(_service.PathOf("first"));
        Assert.True(clone.Recorder.NeedsBackup(default));
        _service.Lead("second");
        Assert.True(Recorder.NeedsBackup(default));
    }

    [Fact]
    public async Task First_change_file_after_backups_without_any_begins_at_a_new_backup()
    {
        _service.Lead("local", hasProgram: false);
        await _service.BackUpAsync();
        File.Delete(Assert.Single(_service.Find("*.start")));
        await _service.WriteAsync(Writes.Set("/a", "before the restart"));
        _service.Time.Advance(TimeSpan.FromHours(1));
        _service.Lead("local", hasProgram: false);

        foreach (string value in (string[])["before the backup", "after the backup"])
        {
            await _service.WriteAsync(Writes.Set("/a", value));
            await _service.RecordAsync();
        }

        var catalog = await BackupCatalog.ReadAsync(_service.PathOf("local"), service: null, default);
        var (before, after) = Assert.Single(catalog.FindGaps());
        Assert.True(before.IsBackup && after.IsBackup);
        Assert.Equal(_service.Replica.Tail, catalog.Files[^1].To);
        Assert.True(Recorder.IsCopiedThrough(_service.Replica.Tail.Position, default));
    }

    [Fact]
    public async Task File_that_joins_two_chains_is_kept_with_the_earlier_backup()
    {
        await _service.WriteAsync(Writes.Create("/c"));
        _service.Lead("local", hasProgram: false);
        await _service.RecordAsync();
        await using var standby = await _service.CloneAsync();
        await _service.WriteAsync(Writes.Create("/lost"));
        await _service.RecordAsync();
        await standby.SkipAsync(epochs: 1);
        standby.Lead(_service.PathOf("local"), hasProgram: false);

        // The first write in this file is older than both backups.
        Assert.True(standby.Recorder.WriteIfDue(default));
        await standby.BackUpAsync();
        Assert.False(standby.Recorder.NeedsBackup(default));

        var catalog = await BackupCatalog.ReadAsync(_service.PathOf("local"), service: null, default);
        catalog.KeepOneHistory(_service.Time.GetUtcNow(), static _ => { }, default);
        Assert.Empty(catalog.FindGaps());
    }

    [Fact]
    public async Task File_that_joins_the_folders_of_two_leaders_is_kept_with_the_first_backup()
    {
        _service.Lead("killed", hasProgram: false);
        await _service.RecordAsync();
        await _service.WriteAsync(Writes.Create("/unsaved"));
        _service.Lead("successor", hasProgram: false);
        await _service.WriteAsync(Writes.Create("/after-the-takeover"));
        await _service.RecordAsync();
        await _service.WriteAsync(Writes.Create("/after-the-backup"));
        await _service.RecordAsync();

        string together = Directory.CreateDirectory(_service.PathOf("together")).FullName;
        foreach (string file in Directory.GetFiles(_service.PathOf("killed")).Concat(_service.Find("*")))
            File.Copy(file, Path.Combine(together, Path.GetFileName(file)));
        var catalog = await BackupCatalog.ReadAsync(together, service: null, default);
        Assert.Equal(2, catalog.Files.Count(static file => file.IsBackup));
        Assert.Empty(catalog.FindGaps());

        await _service.BackUpAsync();
        Assert.False(Recorder.NeedsBackup(default));
        Assert.Single(_service.Find("*.changes"));
    }

    [Fact]
    public async Task Lost_file_is_written_again_and_counts_until_it_is_copied()
    {
        await _service.WriteAsync(Writes.Set("/a", "lost"));
        await _service.RecordAsync();
        File.Delete(Assert.Single(_service.Find("*.changes")));
        await _service.RecordAsync();
        await _service.RecordAsync();
        Assert.Single(_service.Find("*.changes"));
        Assert.Empty(_service.Find("*.backup"));
        Assert.Equal(3 * RecordedService.Interval, Recorder.Uncopied.Age);
        await _service.CopyAsync();
        Assert.Equal(TimeSpan.Zero, Recorder.Uncopied.Age);
    }

    [Fact]
    public async Task Program_that_damages_each_backup_causes_no_further_one_until_it_succeeds()
    {
        _service.Lead("second");
        await _service.RecordAsync();
        File.Delete(Assert.Single(_service.Find("*.start")));
        await _service.WriteAsync(Writes.Set("/a", "1"));
        await _service.RecordAsync();
        string damaged = Assert.Single(_service.Find("*.backup"));
        Array.ForEach(_service.Find("*.changes"), static file => File.WriteAllText($"{file}.copied", ""));
        await _service.RecordAsync();
        File.Delete(Assert.Single(_service.Find("*.start")));
        Assert.False(Recorder.NeedsBackup(default));

        // As the finding advises.
        File.Delete(_service.Find("*.backup").Except([damaged]).Single());
        Assert.True(Recorder.NeedsBackup(default));
    }

    [Fact]
    public async Task Rows_that_stay_unreadable_begin_one_new_chain()
    {
        _service.Source.BeforeRead = static () => throw new LogCorruptException("read error");
        await _service.WriteAsync(Writes.Set("/a", "1"));
        Assert.False(FailAndCheck());
        Assert.True(FailAndCheck());
        await _service.BackUpAsync();
        await _service.WriteAsync(Writes.Set("/a", "2"));
        Assert.False(FailAndCheck() | FailAndCheck() | FailAndCheck());

        _service.Source.BeforeRead = static () => Task.CompletedTask;
        await _service.RecordAsync();
        await _service.CopyAsync();
        Assert.True(Recorder.IsCopiedThrough(_service.Replica.Tail.Position, default));
        Assert.Equal(2, _service.Find("*.start").Length);
    }

    [Theory]
    [InlineData("log")]
    [InlineData("folder")]
    public async Task Outage_begins_no_new_chain(string part)
    {
        await _service.WriteAsync(Writes.Set("/a", "1"));
        string folder = _service.PathOf("first");
        if (part == "log")
            _service.Source.BeforeRead = _service.Source.BeforeTail = static () => throw new LogUnavailableException("down");
        else
            Directory.Move(folder, $"{folder}.away");
        using (part == "log" ? null : File.Create(folder))
        {
            for (int i = 0; i < 3; i++)
            {
                _service.Time.Advance(RecordedService.Interval);
                Assert.ThrowsAny<Exception>(() => Recorder.WriteIfDue(default));
            }
        }
        Assert.Equal(3 * RecordedService.Interval, Recorder.Uncopied.Age);
        _service.Source.BeforeRead = _service.Source.BeforeTail = static () => Task.CompletedTask;
        if (part == "folder")
        {
            File.Delete(folder);
            Directory.Move($"{folder}.away", folder);
        }
        Assert.False(Recorder.NeedsBackup(default));
        Assert.True(Recorder.WriteIfDue(default));
    }

    [Fact]
    public async Task Write_is_overdue_after_a_minute_and_two_intervals_until_copied()
    {
        _service.Time.Advance(TimeSpan.FromHours(1));
        await _service.WriteAsync(Writes.Set("/a", "1"));
        Assert.True(Recorder.WriteIfDue(default));

        _service.Time.Advance(TimeSpan.FromMinutes(1) + (2 * RecordedService.Interval));
        Assert.False(Recorder.IsOverdue);
        _service.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(Recorder.IsOverdue);

        await _service.CopyAsync();
        Assert.False(Recorder.IsOverdue);
    }

    [Theory]
    [InlineData("log")]
    [InlineData("folder")]
    public async Task Age_rises_while_the_recorder_hangs(string part)
    {
        TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously), released = new();
        if (part == "log")
            _service.Source.BeforeRead = () => Task.FromResult(Hang());
        else
            _service.ReportedSpace = Hang;
        await _service.WriteAsync(Writes.Create("/zookeeper/orleans"));
        var hanging = Task.Run(() => Recorder.WriteIfDue(default) | Recorder.NeedsBackup(default));
        await reached.Task.WaitAsync(Wait.Timeout);
        _service.Time.Advance(TimeSpan.FromHours(1));
        var idle = Recorder.Uncopied.Age;
        long zxid = await _service.WriteAsync(Writes.Set("/a", "1"));
        await _service.WriteAsync(Writes.Set("/a", "2"));
        _service.ClockError = TimeSpan.FromDays(-1);
        _service.Time.Advance(TimeSpan.FromSeconds(39));
        var seen = (idle, Recorder.Uncopied.Age, Recorder.Uncopied.FirstZxid);
        bool wasOverdue = Recorder.IsOverdue;
        _service.Time.Advance(3 * RecordedService.Interval);
        bool isOverdue = Recorder.IsOverdue;
        released.SetResult();
        await hanging;
        Assert.Equal((TimeSpan.Zero, TimeSpan.FromSeconds(40), zxid), seen);
        Assert.Equal((false, true), (wasOverdue, isOverdue));

        long Hang()
        {
            reached.TrySetResult();
            released.Task.Wait();
            return _service.VolumeSize;
        }
    }

    [Fact]
    public async Task Age_includes_the_files_and_writes_of_an_earlier_run()
    {
        long zxid = await _service.WriteAsync(Writes.Set("/a", "in a file"));
        await _service.RecordAsync();
        await _service.WriteAsync(Writes.Set("/a", "only in the log"));
        _service.Lead("first");
        Assert.True(Recorder.WriteIfDue(default));
        Assert.Equal(RecordedService.Interval + TimeSpan.FromSeconds(1), Recorder.Uncopied.Age);
        Assert.Equal(zxid, Recorder.Uncopied.FirstZxid);
        await _service.CopyAsync();
        Assert.True(Recorder.IsCopiedThrough(_service.Replica.Tail.Position, default));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(long.MaxValue)]
    [InlineData(long.MinValue)]
    public async Task Extreme_figure_of_the_free_space_deletes_nothing(long space)
    {
        _service.ReportedSpace = () => space;
        for (int i = 0; i < 4; i++)
        {
            await _service.WriteAsync(Writes.Set("/a", new byte[600_000]));
            await _service.RecordAsync();
        }
        Assert.Equal((4, 0), (_service.Find("*.changes").Length, _service.Find("*.backup").Length));
    }

    [Fact]
    public async Task Stale_figure_of_the_free_space_deletes_files_only_once()
    {
        for (int i = 0; i < 9; i++)
        {
            await _service.WriteAsync(Writes.Set("/a", new byte[100_000]));
            await _service.RecordAsync();
        }
        // The margin of this volume is less than the budget.
        (_service.VolumeSize, _service.ReportedSpace) = (1 << 20, static () => 10_000);
        for (int i = 0; i < 3; i++)
            Assert.True(Recorder.NeedsBackup(default));
        Assert.Equal(2, _service.Find("*.changes").Length);
    }

    [Fact]
    public async Task Shortage_deletes_no_files_that_fit_into_the_margin()
    {
        for (int i = 0; i < 9; i++)
        {
            await _service.WriteAsync(Writes.Set("/a", new byte[100_000]));
            await _service.RecordAsync();
        }
        _service.ReportedSpace = static () => 10_000;
        Assert.False(Recorder.NeedsBackup(default));
        Assert.Equal(9, _service.Find("*.changes").Length);
    }

    [Fact]
    public async Task Trim_gets_a_file_before_the_interval_has_ended()
    {
        await _service.WriteAsync(Writes.Set("/a", "1"));
        long last = _service.Replica.Tail.Position;
        Assert.Equal((false, last), (Recorder.WriteIfDue(default), _service.Unsaved.First));

        var saving = _service.Unsaved.SaveAsync(firstKept: last + 1, default);

        Assert.False(saving.IsCompleted);
        Assert.Equal((true, last + 1), (Recorder.WriteIfDue(default), _service.Unsaved.First));
        _service.Time.Advance(TimeSpan.FromSeconds(1));
        await Wait.ForAsync(saving);
    }

    [Fact]
    public async Task Follower_spares_the_rows_that_the_leader_may_lack()
    {
        await _service.WriteAsync(Writes.Set("/a", "1"));
        long last = _service.Replica.Tail.Position;
        Recorder.Suspend();
        await _service.WriteAsync(Writes.Set("/a", "2"));
        Recorder.Suspend();
        Assert.Equal(last, _service.Unsaved.First);
        Assert.True(_service.Unsaved.SaveAsync(firstKept: last + 1, default).IsCompleted);

        _service.Time.Advance(3 * RecordedService.Interval);
        Recorder.Suspend();

        Assert.Equal(last + 1, _service.Unsaved.First);
    }

    [Fact]
    public async Task Extra_backups_displace_no_files_of_a_scheduled_one()
    {
        string scheduled = Assert.Single(_service.Find("*.start"));
        for (int i = 0; i < 3; i++)
        {
            await _service.BackUpAsync(isExtra: true);
            await _service.SaveAsync($"/extra{i}");
        }
        Assert.Contains(scheduled, _service.Find("*.start"));
        // One for each write after the scheduled backup.
        Assert.Equal(4, _service.Find("*.changes*").Length);
    }

    [Fact]
    public async Task Failing_copies_take_at_most_a_quarter_of_the_volume()
    {
        _service.VolumeSize = 2 << 20;
        var first = _service.Time.GetUtcNow().AddSeconds(1);
        for (int i = 0; i < 20; i++)
        {
            await _service.WriteAsync(Writes.Multi(Writes.Set("/a", new byte[90_000]), Writes.Set("/a", "")));
            await _service.RecordAsync();
            Assert.InRange(_service.BytesOf("*.changes"), 1, _service.VolumeSize / 4);
            Assert.False(Recorder.NeedsBackup(default));
        }
        Assert.Equal(_service.Time.GetUtcNow() - first, Recorder.Uncopied.Age);
        Assert.Equal(2, _service.Find("*.backup").Length);
    }

    [Fact]
    public async Task Files_are_kept_back_to_the_oldest_kept_backup()
    {
        await _service.BackUpAsync();
        await _service.SaveAsync("/c");
        Assert.Equal(2, _service.Find("*.changes*").Length);
        await _service.BackUpAsync();
        Assert.False(Recorder.NeedsBackup(default));
        Assert.Single(_service.Find("*.changes*"));
        Assert.Equal(2, _service.Find("*.start").Length);
    }

    // Returns whether the chain needs a backup after one more failure.
    private bool FailAndCheck()
    {
        _service.Time.Advance(RecordedService.Interval);
        Assert.Throws<LogCorruptException>(() => Recorder.WriteIfDue(default));
        return Recorder.NeedsBackup(default);
    }
}
