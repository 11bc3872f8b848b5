using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Backups;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;

namespace Coordination.Server.Tests.Replicas.Backups;

/// <summary>A log with a continuous backup, whose steps the test takes.</summary>
internal sealed class RecordedService : IAsyncDisposable
{
    private readonly TempFolder _temp = new();
    private readonly DataFolder _store;
    private readonly WriterInProcess _writer;
    private readonly Clock _clock;
    private BackupFolder _backups = null!;

    public RecordedService(ManualTimeProvider? time = null)
    {
        Time = time ?? new ManualTimeProvider();
        _clock = new Clock(this);
        _store = DataFolder.Open(PathOf("data"), Genesis.State, Genesis.Znodes());
        _writer = new WriterInProcess(_store.Log, time: _clock);
        _writer.Loop.Start();
        Bucket = Directory.CreateDirectory(PathOf("bucket")).FullName;
        Lead("first");
    }

    public static TimeSpan Interval { get; } = TimeSpan.FromMinutes(1);

    public ManualTimeProvider Time { get; }

    /// <summary>How far the wall clock of the service is ahead of <see cref="Time"/>.</summary>
    public TimeSpan ClockError { get; set; }

    /// <summary>The log as the recorder reads it.</summary>
    public FaultyLog Source { get; private set; } = null!;

    /// <summary>Replaces the figure for the free space of the folder.</summary>
    public Func<long>? ReportedSpace { get; set; }

    public ILog Log => _store.Log;

    public Replica Replica => _writer.Replica;

    public ChangeRecorder Recorder { get; private set; } = null!;

    public UnsavedRows Unsaved { get; private set; } = null!;

    /// <summary>The destination of the copies.</summary>
    public string Bucket { get; init; }

    public long VolumeSize { get; set; } = 1L << 40;

    public long LogRetention { get; set; } = 256 << 20;

    public string PathOf(string name) => Path.Combine(_temp.Path, name);

    public string[] Find(string pattern) => [.. Directory.GetFiles(_backups.Location, pattern).Order(StringComparer.Ordinal)];

    public long BytesOf(string pattern) => Find(pattern).Sum(static file => new FileInfo(file).Length);

    /// <summary>Continues as a new leader, which keeps two backups in a folder.</summary>
    public void Lead(string folder, string service = "5f0c9a1e", bool hasProgram = true)
    {
        _backups = new BackupFolder(PathOf(folder), "shop", service);
        var changes = new ChangeFolder(_backups, hasProgram)
        {
            MeasureSpace = _ => new DiskSpace(VolumeSize, ReportedSpace?.Invoke() ?? VolumeSize - BytesOf("*"), LogFile: 0),
        };
        var options = new ChangeOptions(Interval, KeptBackups: 2, () => LogRetention);
        Source = new FaultyLog(Log) { IsShared = true };
        Unsaved = new UnsavedRows(_clock);
        Recorder = new ChangeRecorder(Source, Replica, changes, options, Unsaved, _clock);
    }

    /// <summary>Starts a copy of the disk that uses the same bucket.</summary>
    public async Task<RecordedService> CloneAsync()
    {
        var clone = new RecordedService(Time) { Bucket = Bucket };
        Assert.True(await clone.Log.AppendAsync(await Log.ReadAsync(default, default).ToListAsync(), default));
        await clone._writer.CatchUpAsync();
        clone._writer.Pipeline.Batches.Revalidate([]);
        return clone;
    }

    /// <summary>Appends the row with which a database continues after a failover, or an ensemble after an election.</summary>
    public async Task SkipAsync(int epochs, bool isEnsemble = false)
    {
        Time.Advance(TimeSpan.FromSeconds(1));
        var tail = Replica.Tail;
        List<LogRow> rows = [EpochRow.SkipTo(tail, Zxid.FirstOf(Zxid.EpochOf(tail.LastZxid) + epochs), _clock.GetUtcNow())];
        if (isEnsemble)
        {
            long zxid = rows[0].LastZxid + 1;
            using var batch = new BatchWriter();
            batch.BeginEntry(new EntryHeader(zxid, _clock.GetUtcNow().ToUnixTimeMilliseconds(), 0, 0));
            batch.WriteEnsemble("the silos"u8);
            batch.EndEntry(zxid);
            rows.Add(rows[0].AsTail().Next(zxid, zxid, batch.Body.ToArray()));
        }
        Assert.True(await Log.AppendAsync(rows, tail));
        await _writer.CatchUpAsync();
        _writer.Pipeline.Batches.Revalidate([]);
    }

    /// <returns>The zxid.</returns>
    public async Task<long> WriteAsync(WriteOperation operation)
    {
        Time.Advance(TimeSpan.FromSeconds(1));
        // The recorder reads the clock when the replica announces the row, which is after the reply and after the tail has moved.
        // This handler runs after the recorder's, so the test cannot advance the clock before that.
        long announced = Replica.Tail.LastZxid;
        void Note(LogRow row) => Volatile.Write(ref announced, row.AsTail().LastZxid);
        Replica.RowApplied += Note;
        var reply = await _writer.WriteAsync(operation);
        Assert.Equal(ErrorCode.Ok, reply.Error);
        await Wait.UntilAsync(() => Volatile.Read(ref announced) >= reply.Zxid);
        Replica.RowApplied -= Note;
        return reply.Zxid;
    }

    /// <summary>For each path: creates the znode, and writes and copies the files that are due an interval later.</summary>
    public async Task SaveAsync(params string[] paths)
    {
        foreach (string path in paths)
        {
            await WriteAsync(Writes.Create(path));
            await RecordAsync();
            await CopyAsync();
        }
    }

    public async Task RecordAsync()
    {
        Time.Advance(Interval);
        Recorder.WriteIfDue(default);
        if (Recorder.NeedsBackup(default))
            await BackUpAsync();
    }

    public async Task BackUpAsync(bool isExtra = false)
    {
        var (now, producer) = (_clock.GetUtcNow(), new BackupProducer(Log, _store.Checkpoint, _clock));
        string path = await _backups.WriteAsync(now, stream => producer.WriteAsync(stream, default), isExtra);
        await using var file = File.OpenRead(path);
        using var backup = await BackupReader.OpenAsync(file, file.Name, default);
        Recorder.AddBackup(now, backup.Header.State);
        _backups.Trim(2, now);
    }

    /// <summary>Like a program that moves each file.</summary>
    public async Task CopyAsync()
    {
        foreach (string file in Find("*.backup").Concat(Find("*.changes")))
            await BackupFolder.CopyAsync(file, () => Task.Run(() => File.Move(file, Path.Combine(Bucket, Path.GetFileName(file)))));
        Recorder.NoteCopy(default);
    }

    public async ValueTask DisposeAsync()
    {
        await _writer.DisposeAsync();
        await _store.DisposeAsync();
        _temp.Dispose();
    }

    private sealed class Clock(RecordedService service) : TimeProvider
    {
        public override long TimestampFrequency => service.Time.TimestampFrequency;

        public override long GetTimestamp() => service.Time.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => service.Time.GetUtcNow() + service.ClockError;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            service.Time.CreateTimer(callback, state, dueTime, period);
    }
}
