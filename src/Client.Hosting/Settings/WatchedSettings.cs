using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client.Hosting;

/// <summary>Follows the settings with a persistent watch, where the client has no change stream.</summary>
/// <remarks>An event precedes each response that shows its change. So the values belong together if no event has arrived during
/// their reads. A writer that never pauses would delay them for ever, so they are also published after some rounds.</remarks>
internal sealed class WatchedSettings(ICoordinationClient client, SettingsTree tree)
{
    private const int MaxRounds = 10;
    // Above this number of changes, reading everything again is cheaper.
    private const int MaxDirty = 10_000;

    private readonly Lock _gate = new();
    private readonly ChangeSignal _signal = new();
    // Null if everything must be read.
    private HashSet<string>? _dirty;

    internal async Task FollowAsync(CancellationToken cancellationToken)
    {
        var watch = await client.WatchAsync(tree.Root, AddWatchMode.PersistentRecursive, OnEvent, cancellationToken)
            .ConfigureAwait(false);
        await using var disposal = watch.ConfigureAwait(false);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await ReadChangesAsync(cancellationToken).ConfigureAwait(false);
            for (int round = 1; round < MaxRounds && _signal.Changed.IsCompleted; round++)
                await ReadChangesAsync(cancellationToken).ConfigureAwait(false);
            tree.Publish();
            await _signal.Changed.WaitAsync(SettingsTree.CheckPeriod, client.TimeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadChangesAsync(CancellationToken cancellationToken)
    {
        HashSet<string>? dirty;
        lock (_gate)
        {
            _signal.Reset();
            (dirty, _dirty) = (_dirty, []);
        }
        if (dirty is null || await tree.HaveAclsChangedAsync(cancellationToken).ConfigureAwait(false))
        {
            await tree.ReadAllAsync(cancellationToken).ConfigureAwait(false);
            return;
        }
        await tree.ReadAsync(dirty, areWritten: true, cancellationToken).ConfigureAwait(false);
        await tree.FindHiddenOptionsAsync(dirty, cancellationToken).ConfigureAwait(false);
    }

    private void OnEvent(WatchEvent watchEvent)
    {
        if (watchEvent is { Type: WatchEventType.None, State: not SessionState.Connected })
            return;
        lock (_gate)
        {
            if (watchEvent.Type == WatchEventType.None || _dirty?.Count >= MaxDirty)
                _dirty = null;
            _dirty?.Add(watchEvent.Path);
            _signal.Notify(watchEvent);
        }
    }
}
