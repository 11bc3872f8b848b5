using Coordination.Client;
using Coordination.Server;
using Coordination.Storage;

namespace Coordination.Embedded;

/// <summary>Lets the copies of an application that stop together keep their servers until the last one has written.</summary>
/// <remarks>A copy has an ephemeral znode from the beginning of its stop until it closes its session. Waiting for all writes
/// instead would delay each copy of a rolling restart for the whole shutdown timeout.
/// <para>A stop without a majority or a database ends within 10 s, unless the application's own services take
/// longer.</para></remarks>
internal static class StoppingCopies
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(100);

    public static async Task AnnounceAsync(ICoordinationClient client)
    {
        try
        {
            await client.CreateAsync("/zookeeper/stopping-", CreateOptions.EphemeralSequential).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is CoordinationException or ObjectDisposedException)
        {
            // The other servers then do not wait for this copy.
        }
    }

    /// <summary>Waits until no copy is stopping, the log does not respond, or the token is cancelled.</summary>
    public static async Task WaitAsync(
        Replica replica, LogTailReader tail, TimeSpan maxSilence, CancellationToken cancellationToken)
    {
        try
        {
            while (IsAnyStopping(replica))
            {
                await tail.SyncAsync(cancellationToken).AsTask().WaitAsync(maxSilence, cancellationToken).ConfigureAwait(false);
                await Task.Delay(s_poll, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or TimeoutException or LogUnavailableException
            or LogHistoryChangedException)
        {
            // This server can no longer help them.
        }
    }

    private static bool IsAnyStopping(Replica replica)
    {
        using (replica.Lock.EnterRead())
        {
            foreach (var child in replica.State.Tree.Find("/zookeeper"u8)!.Children)
            {
                if (child.EphemeralOwner != 0 && child.Name.StartsWith("stopping-"u8))
                    return true;
            }
            return false;
        }
    }
}
