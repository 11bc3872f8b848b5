using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>Acquires locks by queuing with ephemeral sequential znodes.</summary>
internal static class LockQueue
{
    /// <summary>Selects the contender that must leave the queue first.</summary>
    /// <param name="names">The names of all contenders, in order.</param>
    /// <param name="index">The index of the own name.</param>
    /// <returns>The name of the contender to wait for; null if the lock is acquired.</returns>
    internal delegate string? Predecessor(IReadOnlyList<string> names, int index);

    /// <summary>Selects the previous contender.</summary>
    internal static string? Previous(IReadOnlyList<string> names, int index) => index == 0 ? null : names[index - 1];

    private enum Outcome
    {
        Acquired,

        /// <summary>Another contender is first, or a lock delay is not over.</summary>
        Blocked,

        /// <summary>The znode was deleted, alone or with its session.</summary>
        Lost,
    }

    /// <summary>Acquires a lock.</summary>
    /// <remarks>Each contender watches a single other one, so that a release wakes only one. If the session ends, the client queues
    /// again in its next session.</remarks>
    /// <param name="client">The client.</param>
    /// <param name="options">The lock.</param>
    /// <param name="mayWait">Whether to wait for other contenders.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The znode of the new holder; null if the lock is not free and <paramref name="mayWait"/> is false.</returns>
    internal static Task<ContenderNode?> AcquireAsync(
        ICoordinationClient client, LockQueueOptions options, bool mayWait, CancellationToken cancellationToken) =>
        LockActivity.RunAsync(options.Parent, () => QueueAsync(client, options, mayWait, cancellationToken));

    private static async Task<ContenderNode?> QueueAsync(
        ICoordinationClient client, LockQueueOptions options, bool mayWait, CancellationToken cancellationToken)
    {
        var lost = new LostHolders(client, options.Parent, options.IsShared);
        for (int losses = 0; ; losses++)
        {
            await Retry.DelayAsync(client, losses, cancellationToken).ConfigureAwait(false);
            var node = await ContenderNode.EnterAsync(client, options.Parent, options.Prefix, options.Data, cancellationToken)
                .ConfigureAwait(false);
            var outcome = Outcome.Lost;
            try
            {
                outcome = await WaitAsync(client, node, options, lost, mayWait, cancellationToken).ConfigureAwait(false);
                if (outcome != Outcome.Lost)
                    return outcome == Outcome.Acquired ? node : null;
            }
            catch (OperationCanceledException) when (
                node.Session.Ended.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                // The client queues again.
            }
            finally
            {
                if (outcome != Outcome.Acquired)
                    EphemeralNode.Abandon(node.LeaveAsync());
            }
        }
    }

    private static async Task<Outcome> WaitAsync(
        ICoordinationClient client, ContenderNode node, LockQueueOptions options, LostHolders lost, bool mayWait,
        CancellationToken cancellationToken)
    {
        var names = node.Names;
        CancellationTokenSource? linked = null;
        try
        {
            while (true)
            {
                var members = node.Place.Sort(names);
                int index = members.IndexOf(node.Name);
                if (index < 0)
                    return Outcome.Lost;
                lost.Update(names);
                string? blocker = options.Predecessor(members, index);
                if (blocker is null && lost.Markers.Count == 0 && options.LockDelay == TimeSpan.Zero)
                    return node.Session.IsAlive ? Outcome.Acquired : Outcome.Lost;
                bool isBlocked = blocker is not null || lost.Remaining > TimeSpan.Zero;
                if (isBlocked && !mayWait)
                    return Outcome.Blocked;
                if (isBlocked)
                    TimedAcquisition.NoteBlocked();
                linked ??= CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, node.Session.Ended);
                var token = linked.Token;
                if (blocker is not null)
                    await ZnodeWait.UntilDeletedAsync(client, $"{node.Parent}/{blocker}", token).ConfigureAwait(false);
                else if (lost.Remaining is var remaining && remaining > TimeSpan.Zero)
                    await Task.Delay(remaining, client.TimeProvider, token).ConfigureAwait(false);
                else
                    return await CompleteAsync(client, node, options, lost, token).ConfigureAwait(false);
                names = await Attempts.RunAsync(
                    client, () => OptionalRead.ChildrenAsync(client, node.Parent, token).AsTask(), token).ConfigureAwait(false);
            }
        }
        finally
        {
            linked?.Dispose();
        }
    }

    /// <summary>Deletes the markers of lost holders whose delay is over, and creates the own marker.</summary>
    private static async Task<Outcome> CompleteAsync(
        ICoordinationClient client, ContenderNode node, LockQueueOptions options, LostHolders lost,
        CancellationToken cancellationToken)
    {
        // Another shared holder may have deleted the marker.
        foreach (string marker in lost.Markers)
        {
            await Attempts.RunAsync(
                client, () => IdempotentWrite.DeleteAsync(client, $"{node.Parent}/{marker}", cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            lost.Forget(marker);
        }
        if (options.LockDelay > TimeSpan.Zero
            && !await node.AddMarkerAsync(options.LockDelay, options.IsShared, cancellationToken).ConfigureAwait(false))
            return Outcome.Lost;
        return node.Session.IsAlive ? Outcome.Acquired : Outcome.Lost;
    }
}

/// <summary>Describes a lock to <see cref="LockQueue"/>.</summary>
/// <param name="Parent">The znode of the queue.</param>
/// <param name="Prefix">The prefix of the names before the counter: <c>lock-</c>.</param>
/// <param name="Predecessor">Selects the contender to wait for.</param>
/// <param name="Data">The data of the contender's znode.</param>
/// <param name="LockDelay">The lock delay; zero for none.</param>
/// <param name="IsShared">Whether the lock is shared.</param>
internal sealed record LockQueueOptions(
    string Parent, string Prefix, LockQueue.Predecessor Predecessor, ReadOnlyMemory<byte> Data = default,
    TimeSpan LockDelay = default, bool IsShared = false);
