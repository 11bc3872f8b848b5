using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Ensemble;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Store;
using Coordination.Ensemble.Transport;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Tests.Hosting;
using Coordination.Storage;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;
using Coordination.Storage.Margins;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>The real folder of a member on an almost full disk. An early trim keeps a quarter of its log.</summary>
public sealed class EarlyTrimTests : IPeers, IAsyncLifetime
{
    private const int Megabyte = 1 << 20;

    private readonly TemporaryDirectory _directory = new();
    private readonly MemberGate _gate = new(new MemberClock(TimeSpan.FromSeconds(1), new ManualTimeProvider()));
    private readonly MemberLogger _log = new(NullLogger<EnsembleNode>.Instance);
    private readonly MemberFolder _folder;
    private readonly Replica _replica;

    public EarlyTrimTests()
    {
        _folder = new MemberFolder(
            DataFolder.Open(_directory.Path, Genesis.State, Genesis.Znodes()), server: 1, [], new FolderHealth(), _log);
        List<LogRow> rows = [RowEntry.BeginEpoch(default, 1, DateTimeOffset.UnixEpoch).Row];
        for (int version = 1; version <= 16; version++)
        {
            using var batch = new BatchWriter();
            long zxid = rows[^1].LastZxid + 1;
            batch.BeginEntry(new EntryHeader(zxid, 0, 0, 0));
            // Together they are worth a trim on any volume.
            batch.WriteSetData("/"u8, new byte[5 * Megabyte / 4], version);
            batch.EndEntry(zxid);
            rows.Add(rows[^1].AsTail().Next(zxid, zxid, batch.Body.ToArray()));
        }
        var ensemble = new EnsembleState(Guid.Empty, 1, [.. ServerList.Parse("1=a:1,2=b:1")], 0, []);
        // One write for each row, because a trim frees only whole segments, and a write does not span two.
        LogTail previous = default;
        foreach (var row in rows)
        {
            _folder.Write(new FolderWrite(null, previous, [row], new StoredState(1, MemberId.None, row.Position, ensemble)));
            previous = row.AsTail();
        }
        var options = new MemberOptions { Servers = ensemble.Servers, ClientAddress = "", Seed = 1 };
        _gate.Open(new Member(_folder.Load(), options, new DiskThread(_folder, _gate, _log), this), static () => { });
        var state = CoordinationState.Genesis();
        foreach (var row in rows)
        {
            for (var entries = new BatchReader(row.Body); entries.TryRead(out var entry);)
                state.Apply(entry, []);
        }
        _replica = new Replica(Guid.NewGuid(), state, rows[^1].AsTail());
    }

    [Fact]
    public async Task Rows_stay_until_the_checkpoint_is_repaired()
    {
        _folder.Found(Damage.Checkpoint, new LogCorruptException("damaged"));
        Assert.Equal(1, await TrimAsync());
        _folder.Restored(Damage.Checkpoint);
        Assert.InRange(await TrimAsync(), 10, 17);
    }

    [Fact]
    public async Task Rows_after_a_sent_checkpoint_stay_until_its_transfer_ends()
    {
        TaskCompletionSource copied = new(TaskCreationOptions.RunContinuationsAsynchronously), ended = new();
        using var stopping = new CancellationTokenSource();
        IEnumerable<EnsembleServer> FindAddresses(int server)
        {
            copied.SetResult();
            ended.Task.Wait(Wait.Timeout);
            throw new IOException("the recipient is gone");
        }
        new CheckpointSender(_folder, _gate, new Handshakes(_folder.Id, "", tls: null), FindAddresses, _log, stopping.Token)
            .Start(new Header(_folder.Id, new MemberId(2, 1), Term: 1));
        await Wait.ForAsync(copied.Task);
        Assert.Equal(1, await TrimAsync());

        ended.SetResult();
        await Wait.UntilAsync(() => Directory.GetDirectories(_directory.Path, $"{IncomingFiles.TemporaryPrefix}*").Length == 0);
        Assert.InRange(await TrimAsync(), 10, 17);
    }

    [Fact]
    public async Task Rows_for_a_transfer_yield_to_a_disk_without_room()
    {
        _folder.Retained.Keep(server: 2, position: 1, Wait.Timeout);
        var disk = new FullDisk(_folder.Retained);
        await disk.Margin.CleanUpAsync(disk, default);
        Assert.Equal([1, long.MaxValue], disk.FirstKept.Distinct());
        Assert.Equal(1, _folder.Retained.FindFirst(disk.Margin));
    }

    [Fact]
    public void Repeated_probe_does_not_read_the_disk_again()
    {
        var disk = new DiskThread(_folder, _gate, _log);
        var after = disk.FindTail(1)!.Value;
        var rows = disk.Read(after, through: 17, 5 * Megabyte);
        Assert.Same(rows, disk.Read(after, through: 17, 5 * Megabyte));
        Assert.Equal([2], disk.Read(after, through: 2, 5 * Megabyte).Select(static row => row.Position));
        Assert.Equal(3, disk.Read(rows[0].AsTail(), through: 17, 5 * Megabyte)[0].Position);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _folder.CloseAsync(Wait.Timeout);
        _directory.Dispose();
    }

    void IPeers.Send(Message message)
    {
    }

    // Advances the checkpoint to the last row, trims, and returns the first row of the log.
    private async Task<long> TrimAsync()
    {
        var log = new ReplicatedLog(_gate, _folder, _folder.Files, Wait.Timeout);
        var checkpoint = new MemberCheckpoint(_gate, _folder, _folder.Files);
        var first = await checkpoint.ReadStateAsync(default);
        var builder = new CheckpointBuilder(first);
        foreach (var row in _folder.Read(new LogTail(first.Position, first.Zxid, first.Checksum), long.MaxValue, int.MaxValue))
            builder.Fold(row.Position, row.Checksum, row.Body);
        if (first.Position < _replica.Tail.Position)
            Assert.True(await checkpoint.AdvanceAsync(builder.ToDelta(new Dictionary<long, byte[]?>(), applied: null), default));

        var disk = new DiskSpaceMonitor(
            static () => new DiskSpace(200 * Megabyte, 40 * Megabyte, LogFile: 4 * Megabyte),
            new BackgroundTasks(TimeProvider.System), new IdleDetector(), TimeProvider.System,
            NullLogger<DiskSpaceMonitor>.Instance);
        disk.Refresh();
        var trim = new TrimSignal();
        var checkpointer = Defaults.Checkpointer(
            log, checkpoint, _replica, new ClusterView(_replica.Identity, SiloRole.Participant, []),
            new CheckpointOptions { PollInterval = TimeSpan.FromMilliseconds(2), LogRetention = 256 * Megabyte },
            TimeProvider.System, trim, disk: disk);
        using var stopping = new CancellationTokenSource();
        var running = checkpointer.RunAsync(stopping.Token);
        await await Wait.ForAsync(Task.WhenAny(trim.Done.Task, running));
        await stopping.CancelAsync();
        await running;
        return await log.ReadFirstPositionAsync(default);
    }

    // Records what each trim of a cleanup must keep.
    private sealed class FullDisk(RetainedRows retained) : IFolderSpace, ILogCleaner
    {
        public DiskMargin Margin => field ??= new DiskMargin(this, TimeProvider.System);

        public List<long> FirstKept { get; } = [];

        public long CheckpointPosition => 0;

        public DiskSpace Measure() => new(200 * Megabyte, Megabyte, LogFile: 0);

        public long MeasureFiles() => 0;

        public long MeasureLag() => 0;

        public long MeasureTrim(long first, long firstKept) => 0;

        public bool CanStore(long bytes) => false;

        public bool DeleteMarginFile() => false;

        public void KeepMarginFile() => throw new IOException("the disk is full");

        public void CopyCheckpointWal()
        {
        }

        public void ReturnUnused()
        {
        }

        public Task<bool> TryAdvanceCheckpointAsync(CancellationToken cancellationToken) => Task.FromResult(true);

        public Task TrimAsync(long maxKept, CancellationToken cancellationToken)
        {
            FirstKept.Add(retained.FindFirst(Margin));
            return Task.CompletedTask;
        }
    }

    private sealed class TrimSignal : ILogger<Checkpointer>
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name == "LogTrimmed")
                Done.TrySetResult();
        }
    }
}
