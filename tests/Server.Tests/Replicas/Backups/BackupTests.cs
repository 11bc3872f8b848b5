using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Backups;
using Coordination.Server.Checkpoints;
using Coordination.Server.Memory;
using Coordination.Server.Tests.Hosting;
using Coordination.Storage;
using Coordination.Storage.Backups;

namespace Coordination.Server.Tests.Replicas.Backups;

/// <summary>Backups of a silo that is written to, and what is restored from them.</summary>
public sealed class BackupTests : IAsyncLifetime
{
    /// <summary>Advances the checkpoint after every write, and keeps the whole log, for comparison.</summary>
    private static readonly CheckpointOptions s_eager = new()
    {
        PollInterval = TimeSpan.FromMilliseconds(2),
        MaxLagBytes = 1,
        MaxAge = TimeSpan.Zero,
        TrimPause = TimeSpan.Zero,
    };

    private readonly TempFolder _folder = new();
    private SiloInProcess _silo = null!;
    private long _lastSession = 100;

    public async ValueTask InitializeAsync() => await StartAsync(null);

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Backup_is_the_state_at_its_zxid_during_writes(bool advancesCheckpoint)
    {
        await RestartAsync(advancesCheckpoint ? s_eager : null);
        using var stopping = new CancellationTokenSource();
        var writing = ChurnAsync(stopping.Token);
        for (int backup = 0; backup < 8; backup++)
        {
            await Task.Delay(50);
            long acknowledged = _silo.Replica.LastZxid;
            using var reader = await OpenAsync(await WriteAsync());
            using var digest = await DigestAsync(reader);
            Assert.True(reader.Header.State.Zxid >= acknowledged);
            using var expected = TreeDigest.Of((await ReplayAsync(reader.Header.State.Zxid)).Tree);
            Assert.True(expected.IsEqualTo(digest), $"{digest.Count} znodes instead of {expected.Count}");
        }
        await stopping.CancelAsync();
        await writing;
    }

    [Fact]
    public async Task Backup_succeeds_while_the_log_is_trimmed()
    {
        await RestartAsync(s_eager with { LogRetention = 0 });
        using var stopping = new CancellationTokenSource();
        var writing = ChurnAsync(stopping.Token);
        for (int backup = 0; backup < 20; backup++)
        {
            await SetAsync("/marker", $"{backup}");
            using var reader = await OpenAsync(await WriteAsync());
            Assert.Contains(await ReadAsync(reader), znode => znode.Path.Span.SequenceEqual("/marker"u8)
                && znode.Data!.Value.Span.SequenceEqual(Writes.Utf8($"{backup}")));
        }
        await stopping.CancelAsync();
        await writing;
    }

    [Fact]
    public async Task Backup_waits_until_the_checkpoint_is_close_enough()
    {
        for (int i = 0; i < 50; i++)
            await _silo.Writer.WriteAsync(Caller.Service, Writes.Create($"/n{i}", new string('x', 1000)));
        var limits = new BackupLimits(10, 5000, TimeSpan.FromMilliseconds(300));
        var producer = new BackupProducer(_silo.Log, _silo.Checkpoint, TimeProvider.System) { Limits = limits };
        var failure = await Assert.ThrowsAsync<LogUnavailableException>(() => producer.WriteAsync(Stream.Null, default));
        Assert.Contains("the checkpoint is far behind the log and does not advance", failure.Message);

        await RestartAsync(s_eager);
        producer = new BackupProducer(_silo.Log, _silo.Checkpoint, TimeProvider.System) { Limits = limits };
        Assert.True((await producer.WriteAsync(Stream.Null, default)).Znodes > 50);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20_000)]
    [InlineData(120_000)]
    public async Task Backup_without_room_waits_for_the_checkpoint_and_is_complete(int free)
    {
        for (int i = 0; i < 3; i++)
            await SetAsync($"/n{i}", new string('x', 50_000));
        var room = _silo.Memory.Backups;
        var producer = new BackupProducer(_silo.Log, _silo.Checkpoint, TimeProvider.System) { Room = room };
        // With room, it needs no checkpoint.
        await producer.WriteAsync(Stream.Null, default);
        using var other = new BackupRoom.Lease(room);
        Assert.True(other.TryResize(room.Limit - free));
        using var backup = new MemoryStream();

        var writing = producer.WriteAsync(backup, default);
        await Wait.AssertPendingAsync(writing);
        await Wait.UntilAsync(async () =>
        {
            await _silo.Checkpointer.FinishAsync(default);
            return writing.IsCompleted;
        });

        await writing;
        using var reader = await OpenAsync(backup.ToArray());
        using TreeDigest digest = await DigestAsync(reader), expected = TreeDigest.Of(_silo.Replica.State.Tree);
        Assert.True(expected.IsEqualTo(digest));
        Assert.Equal(room.Limit - free, room.Bytes);
    }

    [Fact]
    public async Task Full_disk_of_the_backup_does_not_affect_the_silo()
    {
        await SetAsync("/marker", new string('x', 200_000));
        using var full = new MemoryStream(new byte[100_000]);
        var producer = new BackupProducer(_silo.Log, _silo.Checkpoint, TimeProvider.System);
        await Assert.ThrowsAsync<NotSupportedException>(() => producer.WriteAsync(full, default));
        Assert.True((await producer.WriteAsync(Stream.Null, default)).Znodes > 1);
        await SetAsync("/marker", "after");
    }

    [Fact]
    public async Task Restored_service_has_no_sessions_and_higher_zxids()
    {
        var owner = await OpenSessionAsync();
        await SetAsync("/parent", "data");
        await _silo.Writer.WriteAsync(owner, Writes.Create("/parent/e", mode: CreateMode.Ephemeral));
        await _silo.Writer.WriteAsync(Caller.Service, Writes.Take("c", 5));
        long original = _silo.Replica.LastZxid;
        using var expected = TreeDigest.Of(_silo.Replica.State.Tree);
        byte[] backup = await WriteAsync();
        using var target = new TempFolder();
        await RestoreAsync(backup, target.Path);

        await using var restored = await SiloInProcess.StartAsync(target.Path);
        var state = restored.Replica.State;
        Assert.Equal(expected.Count - 1, state.Tree.Count);
        Assert.Empty(state.Sessions);
        Assert.Equal(5, state.NextOfCounter("c"));
        Assert.True(Zxid.EpochOf(state.LastZxid) >= DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 - 1);
        var parent = state.Tree.Find("/parent"u8)!;
        Assert.Equal("data"u8, parent.Data);
        Assert.Equal((state.LastZxid, 0), (parent.Stat.Pzxid, parent.Stat.NumChildren));
        var reply = await restored.Writer.WriteAsync(Caller.Service, Writes.Create("/new"));
        Assert.True(reply.Stat.Czxid > original);
        // A client that continues to watch from a zxid of the original service learns that changes are missing.
        Assert.False(await new UpdateHistory(restored.Log, restored.Replica).ReachesBackAsync(original, default));
    }

    [Fact]
    public async Task Later_writes_are_replayed_from_the_log()
    {
        await SetAsync("/a", "1");
        byte[] backup = await WriteAsync();
        await SetAsync("/a", "2");
        long second = _silo.Replica.LastZxid;
        var betweenWrites = DateTimeOffset.UtcNow.AddMilliseconds(1);
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > betweenWrites.AddMilliseconds(1));
        await SetAsync("/b", "3");
        Assert.Equal(("1", null), await RestoreAsync(log: null, default));
        Assert.Equal(("2", "3"), await RestoreAsync(_silo.Log, default));
        Assert.Equal(("2", null), await RestoreAsync(_silo.Log, second));
        var times = new TimeSearch(betweenWrites, DateTimeOffset.UtcNow);
        await times.AddLogAsync(_silo.Log, after: default, default);
        Assert.Equal(second, times.Decide());

        async Task<(string? A, string? B)> RestoreAsync(ILog? log, long? limit)
        {
            using var target = new TempFolder();
            await this.RestoreAsync(backup, target.Path, log, limit);
            await using var restored = await SiloInProcess.StartAsync(target.Path);
            return (DataOf("/a"), DataOf("/b"));

            string? DataOf(string path) => restored.Replica.State.Tree.Find(Writes.Utf8(path)) is { } node
                ? System.Text.Encoding.UTF8.GetString(node.Data) : null;
        }
    }

    private static Task<BackupReader> OpenAsync(byte[] backup) => BackupReader.OpenAsync(new MemoryStream(backup), "test", default);

    private static async Task<List<ZnodeChange>> ReadAsync(BackupReader reader)
    {
        var znodes = new List<ZnodeChange>();
        while (await reader.ReadAsync(default) is { } rows)
            znodes.AddRange(rows.Znodes);
        return znodes;
    }

    private static async Task<TreeDigest> DigestAsync(BackupReader reader)
    {
        var digest = new TreeDigest();
        foreach (var znode in await ReadAsync(reader))
            digest.Add(znode.ToRecord());
        return digest;
    }

    private async Task RestoreAsync(byte[] backup, string path, ILog? log = null, long? limit = null)
    {
        using var reader = await OpenAsync(backup);
        var restoration = new Restoration(reader, TimeProvider.System) { Log = log, Until = limit };
        await FolderRestore.RunAsync(path, await restoration.CreateAsync(default), default);
    }

    private async Task<byte[]> WriteAsync()
    {
        using var backup = new MemoryStream();
        await new BackupProducer(_silo.Log, _silo.Checkpoint, TimeProvider.System).WriteAsync(backup, default);
        return backup.ToArray();
    }

    private async Task<CoordinationState> ReplayAsync(long through)
    {
        var state = CoordinationState.Genesis();
        var results = new List<ChangeResult>();
        await foreach (var row in _silo.Log.ReadAsync(default, default))
        {
            var entries = new BatchReader(row.Body);
            while (entries.TryRead(out var entry) && entry.Header.Zxid <= through)
                state.Apply(entry, results);
        }
        return state;
    }

    private async Task<Caller> OpenSessionAsync()
    {
        var ticket = await _silo.OpenSessionAsync(Interlocked.Increment(ref _lastSession));
        return new Caller(ticket.SessionId, ticket.AttachZxid, []);
    }

    private async Task SetAsync(string path, string data)
    {
        if ((await _silo.Writer.WriteAsync(Caller.Service, Writes.Create(path, data))).Error != ErrorCode.Ok)
            Assert.Equal(ErrorCode.Ok, (await _silo.Writer.WriteAsync(Caller.Service, Writes.Set(path, data))).Error);
    }

    private Task ChurnAsync(CancellationToken cancellationToken) => Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(async () =>
    {
        var random = new Random(writer);
        var caller = await OpenSessionAsync();
        while (!cancellationToken.IsCancellationRequested)
        {
            string path = $"/n{random.Next(20)}";
            WriteOperation operation = random.Next(8) switch
            {
                0 => Writes.Create(path, "new"),
                1 => Writes.Delete(path),
                2 => Writes.Create($"{path}/child-", mode: CreateMode.PersistentSequential),
                3 => Writes.Create($"{path}/e-", mode: CreateMode.EphemeralSequential),
                4 => new DeleteTreeOperation(Writes.Utf8(path), -1),
                5 => new SetAclOperation(Writes.Utf8(path), [Acl.ReadOnly, Acl.Open], -1),
                6 => Writes.Multi(Writes.Create(path), Writes.Set(path, "m"), Writes.Create(path + "/m")),
                _ => Writes.Set(path, new string('x', random.Next(300))),
            };
            await _silo.Writer.WriteAsync(caller, operation);
        }
    })));

    private async Task StartAsync(CheckpointOptions? pace) =>
        _silo = await SiloInProcess.StartAsync(_folder.Path, new SiloSettings { CheckpointOptions = pace });

    private async Task RestartAsync(CheckpointOptions? pace)
    {
        await _silo.DisposeAsync();
        await StartAsync(pace);
    }
}
