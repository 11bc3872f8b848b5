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

    public int CreatesPerAdvance => files.Folder.Checkpoint.CreatesPerAdvance;

    public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken) =>
        UseAsync(checkpoint => checkpoint.ReadStateAsync(cancellationToken));

    public ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken) =>
        UseAsync(checkpoint => checkpoint.LoadAsync(receiver, cancellationToken));

    // The member stores its commit position with its next write, which can be waiting for this checkpoint.
    public async ValueTask<long> PrepareAsync(long position, CancellationToken cancellationToken)
    {
        await AwaitCommitAsync(position, () => files.Folder.Margin.IsUrgent, cancellationToken);
        return _rules.CanCheckpoint(position, folder.Commit) ? position : folder.Commit;
    }

    public async ValueTask<bool> AdvanceAsync(CheckpointDelta delta, CancellationToken cancellationToken)
    {
        await AwaitCommitAsync(delta.Target.Position, static () => false, cancellationToken);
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

    private async Task AwaitCommitAsync(long position, Func<bool> givesUp, CancellationToken cancellationToken)
    {
        for (var waited = TimeSpan.Zero; !_rules.CanCheckpoint(position, folder.Commit) && !givesUp(); waited += _poll)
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
