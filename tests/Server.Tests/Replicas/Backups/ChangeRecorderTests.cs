using Coordination.Server.Backups;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Backups;

/// <summary>When a leader writes and deletes change files, and when it begins a new chain.</summary>
public sealed class ChangeRecorderTests : IAsyncLifetime
{
    private readonly RecordedService _service = new();

    private ChangeRecorder Recorder => _service.Recorder;

    public Task InitializeAsync() => _service.SaveAsync("/a", "/b");

    public async Task DisposeAsync() => await _service.DisposeAsync();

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
        Assert.Equal(RecordedService.Interval, Recorder.UncopiedAge);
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
    public async Task Lost_file_begins_a_new_chain_and_counts_until_that_is_copied()
    {
        await _service.WriteAsync(Writes.Set("/a", "lost"));
        await _service.RecordAsync();
        File.Delete(Assert.Single(_service.Find("*.changes")));
        await _service.RecordAsync();
        Assert.Single(_service.Find("*.backup"));
        Assert.False(Recorder.NeedsBackup(default));
        Assert.Equal(2 * RecordedService.Interval, Recorder.UncopiedAge);
        await _service.CopyAsync();
        await _service.RecordAsync();
        Assert.Equal(TimeSpan.Zero, Recorder.UncopiedAge);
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
        Assert.Equal(_service.Time.GetUtcNow() - first, Recorder.UncopiedAge);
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
}
