using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Engine.Checkpoint;
using Coordination.Ensemble;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Store;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>A real folder with five rows, whose stored commit position is the second.</summary>
public sealed class StoredCommitTests : IPeers, IAsyncLifetime
{
    private const int StoredCommit = 2;

    private readonly TemporaryDirectory _directory = new();
    private readonly MemberGate _gate = new(new MemberClock(TimeSpan.FromSeconds(1), new ManualTimeProvider()));
    private readonly List<LogRow> _rows = [];
    private readonly EnsembleState _state = new(Guid.Empty, 1, [.. ServerList.Parse("1=a:1,2=b:1")], 0, []);
    private readonly MemberFolder _folder;

    public StoredCommitTests()
    {
        var log = new MemberLogger(NullLogger<EnsembleNode>.Instance);
        _folder = new MemberFolder(
            DataFolder.Open(_directory.Path, Genesis.State, Genesis.Znodes()), server: 1, [], new FolderHealth(), log);
        for (LogTail tail = default; _rows.Count < 5; tail = _rows[^1].AsTail())
            _rows.Add(RowEntry.BeginEpoch(tail, _rows.Count + 1, DateTimeOffset.UnixEpoch).Row);
        Store(_rows, StoredCommit);
        var options = new MemberOptions { Servers = _state.Servers, ClientAddress = "", Seed = 1 };
        _gate.Open(new Member(_folder.Load(), options, new DiskThread(_folder, _gate, log), this), static () => { });
    }

    [Fact]
    public async Task Checkpoint_waits_until_its_last_row_is_stored_as_committed()
    {
        var checkpoint = new MemberCheckpoint(_gate, _folder, _folder.Files);
        var builder = new CheckpointBuilder(await checkpoint.ReadStateAsync(default));
        foreach (var row in _rows)
            builder.Fold(row.Position, row.Checksum, row.Body);
        var delta = builder.ToDelta(new Dictionary<long, byte[]?>(), applied: null);
        using var timeout = new CancellationTokenSource();
        var early = checkpoint.AdvanceAsync(delta, timeout.Token).AsTask();
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => early);
        Assert.Equal(0, (await checkpoint.ReadStateAsync(default)).Position);

        Store([], _rows.Count);
        Assert.True(await checkpoint.AdvanceAsync(delta, default));
    }

    [Fact]
    public void Write_that_has_waited_does_not_lower_the_stored_commit_position()
    {
        _folder.RaiseCommit(4);
        _folder.RaiseCommit(3);
        Store([], StoredCommit);
        Assert.Equal(4, _folder.Load().State.Commit);
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 3)]
    public void Waiting_rows_are_left_out_of_the_offered_commit_position(bool replacesRows, long offered)
    {
        var disk = new WaitingDisk();
        var options = new MemberOptions { Servers = _state.Servers, ClientAddress = "", Seed = 1 };
        var member = new Member(_folder.Load(), options, disk, this);
        var previous = _rows[replacesRows ? 2 : 4].AsTail();
        var entry = RowEntry.BeginEpoch(previous, epoch: 6, DateTimeOffset.UnixEpoch);

        member.Receive(new AppendRequest(
            new Header(_state.Servers[1].Member, member.Id, 6), RowEntry.IdOf(previous), [entry], entry.Id.Index));
        member.StoreCommit();

        Assert.Equal((entry.Id.Index, offered), (member.Log.Committed.Position, disk.Offered));
    }

    [Fact]
    public async Task Trimming_keeps_the_rows_from_the_stored_commit_position_on()
    {
        var log = new ReplicatedLog(_gate, _folder, _folder.Files, TimeSpan.FromSeconds(1));
        await log.TrimAsync(firstKept: _rows.Count, default);
        Assert.Equal(StoredCommit, await log.ReadFirstPositionAsync(default));
        Assert.Equal(_rows.Count - StoredCommit, _folder.Load().Rows.Count);
    }

    [Fact]
    public async Task Read_during_the_installation_of_a_checkpoint_does_not_stop_the_member()
    {
        var last = RowEntry.BeginEpoch(_rows[^1].AsTail(), _rows.Count + 1, DateTimeOffset.UnixEpoch).Row.AsTail();
        // The disk thread does not run, so the installation does not end.
        Assert.True(_gate.Call(member => member.Receive(
            new Header(_state.Servers[1].Member, member.Id, _rows.Count + 1), new ReceivedCheckpoint(last, _state, Location: ""))));
        await AssertOnlyTheReadFailsAsync(after: _rows[0].AsTail());
    }

    [Fact]
    public Task Read_after_an_uncommitted_row_does_not_stop_the_member() => AssertOnlyTheReadFailsAsync(after: _rows[^1].AsTail());

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _folder.CloseAsync(Wait.Timeout);
        _directory.Dispose();
    }

    void IPeers.Send(Message message)
    {
    }

    private async Task AssertOnlyTheReadFailsAsync(LogTail after)
    {
        var log = new ReplicatedLog(_gate, _folder, _folder.Files, TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<LogHistoryChangedException>(async () => await log.ReadAsync(after, default).ToListAsync());
        Assert.False(_gate.Stopped.IsCompleted);
    }

    private void Store(List<LogRow> rows, long commit) =>
        _folder.Write(new FolderWrite(null, default, rows, new StoredState(_rows.Count, MemberId.None, commit, _state)));

    private sealed class WaitingDisk : IMemberDisk
    {
        public long Offered { get; private set; }

        public void BeginWrite(FolderWrite write)
        {
        }

        public void OfferCommit(long position) => Offered = position;

        public LogTail? FindTail(long position) => null;

        public IReadOnlyList<LogRow> Read(LogTail after, long through, int maxBytes) => [];
    }
}
