using Coordination.Engine.Checkpoint;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Members;
using Coordination.Storage;

namespace Coordination.Ensemble.Store;

/// <summary>The member's own checkpoint, until that of the leader replaces it.</summary>
internal sealed class MemberCheckpoint(MemberGate gate, MemberFolder folder, FolderFiles files) : ICheckpoint
{
    private static readonly StoreRules _rules = new();
    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);
    // A disk without a free byte may store nothing until the cleanup has freed some.
    private static readonly TimeSpan _maxWaitOfCleanup = TimeSpan.FromSeconds(1);

    public int CreatesPerAdvance => files.Folder.Checkpoint.CreatesPerAdvance;

    public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken) =>
        UseAsync(checkpoint => checkpoint.ReadStateAsync(cancellationToken));

    public ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken) =>
        UseAsync(checkpoint => checkpoint.LoadAsync(receiver, cancellationToken));

    public async ValueTask<long> PrepareAsync(long position, CancellationToken cancellationToken)
    {
        await AwaitCommitAsync(
            position, waited => files.Folder.Margin.IsUrgent && !CanStoreMore(position, waited), cancellationToken);
        return _rules.CanCheckpoint(position, folder.Commit) ? position : folder.Commit;
    }

    public async ValueTask<bool> AdvanceAsync(CheckpointDelta delta, CancellationToken cancellationToken)
    {
        await AwaitCommitAsync(delta.Target.Position, static _ => false, cancellationToken);
        return await UseAsync(checkpoint => checkpoint.AdvanceAsync(delta, cancellationToken));
    }

    public ValueTask<CheckpointState> FlushAsync(CancellationToken cancellationToken) =>
        UseAsync(checkpoint => checkpoint.FlushAsync(cancellationToken));

    public void Shrink(CancellationToken cancellationToken)
    {
        using (files.Use())
            files.Folder.Checkpoint.Shrink(cancellationToken);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // An append can be waiting for this checkpoint. Meanwhile, the member stores only the position of rows that are on its disk.
    private bool CanStoreMore(long position, TimeSpan waited) =>
        waited < _maxWaitOfCleanup && folder.Commit < Math.Min(position, gate.Read(static member => member.DurableCommitIndex));

    private async Task AwaitCommitAsync(long position, Func<TimeSpan, bool> givesUp, CancellationToken cancellationToken)
    {
        for (var waited = TimeSpan.Zero; !_rules.CanCheckpoint(position, folder.Commit) && !givesUp(waited); waited += _poll)
        {
            if (waited > _timeout)
                throw new LogUnavailableException("the disk does not complete the writes of the log");
            gate.Post(static member => member.StoreCommit());
            await Task.Delay(_poll, cancellationToken);
        }
    }

    private async ValueTask<T> UseAsync<T>(Func<ICheckpoint, ValueTask<T>> call)
    {
        using (files.Use())
            return await call(files.Folder.Checkpoint);
    }
}
