using Coordination.Engine;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.Margins;

namespace Coordination.Server.Checkpoints;

/// <summary>Advances the checkpoint of a data folder whose silo does not run yet, so that its rows can be trimmed.</summary>
/// <remarks>The first call loads the tree, because only a replica has the stored responses of sessions.</remarks>
internal sealed class CatchUpCheckpoint
{
    private (DataFolder Folder, Replica Replica)? _loaded;

    /// <param name="through">A committed row.</param>
    public async Task AdvanceAsync(DataFolder folder, long through, CancellationToken cancellationToken)
    {
        var state = await folder.Checkpoint.ReadStateAsync(cancellationToken);
        if (state.Position >= through)
            return;
        var replica = await ApplyAsync(folder, through, cancellationToken);
        var stepper = new CheckpointStepper(folder.Log, folder.Checkpoint);
        while (state.Position < through)
            state = (await stepper.AdvanceAsync(replica, state, through, MarginRules.MaxStepBytes, cancellationToken)).State;
    }

    private async Task<Replica> ApplyAsync(DataFolder folder, long through, CancellationToken cancellationToken)
    {
        // A failure can leave a row half applied, and a received checkpoint replaces the folder.
        var replica = _loaded?.Folder == folder ? _loaded.Value.Replica : null;
        _loaded = null;
        replica ??= await ReplicaLoader.LoadAsync(
            Guid.Empty, new NoRows(), folder.Checkpoint, listener: null, cancellationToken);
        List<ChangeResult> results = [];
        foreach (var row in folder.SegmentLog.Read(replica.Tail, through, cancellationToken))
        {
            ReplicaLoader.Apply(replica.State, row, results);
            results.Clear();
            replica.EndRow(row);
        }
        _loaded = (folder, replica);
        return replica;
    }

    // The end of the folder's log may not be committed.
    private sealed class NoRows : ILogSource
    {
        public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => default;

        public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken) =>
            AsyncEnumerable.Empty<LogRow>();
    }
}
