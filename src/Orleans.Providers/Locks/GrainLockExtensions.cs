using Coordination.Providers;
using Coordination.Providers.Locks;
using Orleans;

namespace Coordination.Client.Recipes;

/// <summary>Locks and leadership that belong to the activation of a grain.</summary>
/// <remarks>They use the application's <see cref="ICoordinationClient"/>, and compete with <see cref="DistributedLock"/> and
/// <see cref="LeaderSelector"/> on the same path. Call these methods from the grain's own code, at the earliest in
/// <c>OnActivateAsync</c>.</remarks>
public static class GrainLockExtensions
{
    /// <summary>Acquires a lock within a timeout.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="path">The znode of the lock; created as a container if it does not exist.</param>
    /// <param name="timeout">The timeout, as for <see cref="DistributedLock.TryAcquireAsync"/>. Keep it below Orleans' timeout of a
    /// call.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The lock was not acquired in time.</exception>
    public static async Task<GrainLock> AcquireLockAsync(
        this IGrainBase grain, string path, TimeSpan timeout, GrainLockOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        var contender = new GrainContender(grain, path, options);
        return await TryAcquireAsync(contender, timeout, cancellationToken).ConfigureAwait(false) ?? throw new TimeoutException(
            $"The lock {path} was not acquired within {timeout}: {RegisteredClient.DescribeState(contender.Client)}"
            + (contender.Client.State == SessionState.Connected ? ", and another contender may hold the lock" : ""));
    }

    /// <summary>Acquires a lock within a timeout.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="path">The znode of the lock; created as a container if it does not exist.</param>
    /// <param name="timeout">The timeout; <see cref="TimeSpan.Zero"/> makes a single attempt. Keep it below Orleans' timeout of a
    /// call.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lock; null if it was not acquired in time.</returns>
    public static Task<GrainLock?> TryAcquireLockAsync(
        this IGrainBase grain, string path, TimeSpan timeout, GrainLockOptions? options = null,
        CancellationToken cancellationToken = default) =>
        TryAcquireAsync(new GrainContender(grain, path, options), timeout, cancellationToken);

    /// <summary>Makes the grain a candidate for the leadership, and returns at once. After each period of leadership it is a
    /// candidate again, until the election is disposed or the grain is deactivated.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="path">The znode of the election; created as a container if it does not exist.</param>
    /// <param name="onElected">Called in the grain's turn each time that it becomes the leader. It should return soon, and the
    /// leadership continues after that. If it throws, the leadership counts as lost.</param>
    /// <param name="options">The options; null for the defaults.</param>
    public static GrainElection JoinElection(
        this IGrainBase grain, string path, Func<GrainLock, Task> onElected, GrainLockOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(onElected);
        return new GrainElection(new GrainContender(grain, path, options), onElected);
    }

    private static async Task<GrainLock?> TryAcquireAsync(
        GrainContender contender, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(contender.Activation.Ended, cancellationToken);
        if (await contender.Lock.TryAcquireAsync(timeout, linked.Token).ConfigureAwait(false) is not { } handle)
            return null;
        var held = new GrainLock(handle);
        _ = HoldAsync(contender, held);
        return held;
    }

    private static async Task HoldAsync(GrainContender contender, GrainLock held)
    {
        using var alive = await contender.Activation.KeepAliveAsync().ConfigureAwait(false);
        await held.WaitForEndAsync(contender.Activation.Ended).ConfigureAwait(false);
        await contender.EndAsync(held).ConfigureAwait(false);
    }
}
