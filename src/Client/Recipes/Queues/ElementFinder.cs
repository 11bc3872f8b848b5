using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Claims the first element of a queue that is due and free. A silo chooses it; on Apache ZooKeeper, the client lists
/// all elements and tries them in order.</summary>
internal sealed class ElementFinder(DistributedQueue queue)
{
    // Less than the number of claimed elements that a silo skips in one request.
    private const int MaxSkipped = 2000;

    // Retries sort after all other elements, so a backlog would starve them. Looking for them costs a request.
    private static readonly TimeSpan _retryInterval = TimeSpan.FromMilliseconds(500);

    private readonly ICoordinationClient _client = queue.Client;
    private long _lastWithoutRetry;
    // A silo chooses by the order of the names, which is wrong while some have negative counters.
    private volatile bool _hasOverflowed;
    private bool _isRetryNext = true;

    private long Now => queue.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Makes one attempt.</summary>
    /// <param name="wait">Receives the watches and the time for which the caller waits next; null if it does not wait.</param>
    /// <param name="cancellationToken">Cancels the wait. A claim that is created nevertheless is released.</param>
    /// <exception cref="NoNodeException">The queue or the parent of its claims does not exist.</exception>
    internal async Task<QueueClaim?> ClaimAsync(QueueWait? wait, CancellationToken cancellationToken)
    {
        // Retries and new elements take turns, so that neither kind starves the other.
        bool isRetryNext = Interlocked.Exchange(ref _isRetryNext, false);
        bool retriesFirst = isRetryNext && queue.Options.MaxAttempts is not null;
        var claim = await FindAsync(retriesFirst, wait, cancellationToken).ConfigureAwait(false);
        if (claim is null || ElementName.TimeOf(claim.Name) == 0)
            Volatile.Write(ref _isRetryNext, true);
        return claim;
    }

    /// <summary>Looks for elements that are due and free, without claiming one.</summary>
    /// <returns>How many it has found. The queue can have more, unless the result is 0.</returns>
    /// <inheritdoc cref="ClaimAsync"/>
    internal async Task<int> CountFreeAsync(QueueWait? wait, CancellationToken cancellationToken)
    {
        bool isOnSilo = await WatchOnSiloAsync(wait, cancellationToken).ConfigureAwait(false);
        long now = Now;
        wait?.BeginLook(now);
        var claims = await ListAsync(queue.ClaimPath, isOnSilo ? null : wait, cancellationToken).ConfigureAwait(false);
        var taken = claims.ToHashSet(StringComparer.Ordinal);
        for (string after = ElementName.Prefix; ;)
        {
            var (names, hasMore) = isOnSilo
                ? await ListAfterAsync(after, taken.Count + QueueWait.MaxDelayed, cancellationToken).ConfigureAwait(false)
                : (await ListAsync(queue.Path, wait, cancellationToken).ConfigureAwait(false), false);
            var free = names.Where(name => IsElement(name) && !taken.Contains(name)).ToList();
            int due = free.Count(name => ElementName.TimeOf(name) <= now);
            if (due > 0)
                return due;
            if (free.Count > 0 || !hasMore)
            {
                wait?.SetDelayed(free, hasMore);
                return 0;
            }
            after = names[^1];
        }
    }

    private static bool IsElement(string name) => name.StartsWith(ElementName.Prefix, StringComparison.Ordinal);

    /// <returns>False if the elements must be listed.</returns>
    private async Task<bool> WatchOnSiloAsync(QueueWait? wait, CancellationToken cancellationToken)
    {
        var session = await _client.ConnectedAsync(cancellationToken).ConfigureAwait(false);
        if (!session.Extensions.Has(Extension.ChildrenPages) || _hasOverflowed)
            return false;
        if (wait is not null)
            await wait.WatchAsync(cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task<QueueClaim?> FindAsync(bool retriesFirst, QueueWait? wait, CancellationToken cancellationToken)
    {
        if (await WatchOnSiloAsync(wait, cancellationToken).ConfigureAwait(false))
        {
            var claim = await ClaimOnSiloAsync(retriesFirst, wait, cancellationToken).ConfigureAwait(false);
            if (claim is null || !ElementName.HasOverflowed(claim.Name))
                return claim;
            await claim.ReleaseAsync().ConfigureAwait(false);
        }
        wait?.BeginLook(Now);
        var taken = await ListAsync(queue.ClaimPath, wait, cancellationToken).ConfigureAwait(false);
        var elements = await ListAsync(queue.Path, wait, cancellationToken).ConfigureAwait(false);
        _hasOverflowed = elements.Any(static name => ElementName.HasOverflowed(name));
        var free = elements.Except(taken, StringComparer.Ordinal);
        return await ClaimDueAsync(free, hasMore: false, retriesFirst, wait, cancellationToken).ConfigureAwait(false);
    }

    private static Task<QueueClaim?> WaitOrReleaseAsync(Task<QueueClaim?> claiming, CancellationToken cancellationToken) =>
        EphemeralNode.WaitOrReleaseAsync(claiming, static claim => claim?.ReleaseAsync() ?? Task.CompletedTask, cancellationToken);

    private async Task<QueueClaim?> ClaimOnSiloAsync(bool retriesFirst, QueueWait? wait, CancellationToken cancellationToken)
    {
        var time = _client.TimeProvider;
        var now = queue.Time.GetUtcNow();
        string due = ElementName.Delayed(now) + '~';
        bool knowsDelayed = wait?.BeginLook(now.ToUnixTimeMilliseconds()) ?? true;
        // A consumer waits only while the queue has no backlog that could starve a retry.
        if (retriesFirst && wait is null && time.GetElapsedTime(Volatile.Read(ref _lastWithoutRetry)) >= _retryInterval)
        {
            if (await ClaimBetweenAsync(ElementName.FirstDelayed, due, cancellationToken).ConfigureAwait(false) is { } retry)
                return retry;
            Volatile.Write(ref _lastWithoutRetry, time.GetTimestamp());
        }
        var claim = await ClaimBetweenAsync(ElementName.Prefix, due, cancellationToken).ConfigureAwait(false);
        if (claim is not null || knowsDelayed)
            return claim;
        var (delayed, hasMore) = await ListAfterAsync(due, QueueWait.MaxDelayed, cancellationToken).ConfigureAwait(false);
        return await ClaimDueAsync(delayed, hasMore, retriesFirst, wait, cancellationToken).ConfigureAwait(false);
    }

    private async Task<QueueClaim?> ClaimBetweenAsync(string after, string before, CancellationToken cancellationToken)
    {
        for (int failures = 0; ;)
        {
            try
            {
                var claim = await WaitOrReleaseAsync(QueueClaim.TryCreateFirstAsync(queue, after, before), cancellationToken)
                    .ConfigureAwait(false);
                if (claim is null || ElementName.TimeOf(claim.Name) <= Now)
                    return claim;
                // A time after 2527 from another producer has more digits, and can sort before the present.
                await claim.ReleaseAsync().ConfigureAwait(false);
                after = claim.Name;
            }
            catch (CoordinationException exception) when (
                exception.Code == ErrorCode.LimitExceeded && ++failures <= Retry.MaxContradictions)
            {
                var claims = await ListAsync(queue.ClaimPath, null, cancellationToken).ConfigureAwait(false);
                after = claims.Where(name => string.CompareOrdinal(name, after) > 0).Order(StringComparer.Ordinal)
                    .ElementAtOrDefault(MaxSkipped) ?? after;
            }
        }
    }

    private async Task<QueueClaim?> ClaimDueAsync(
        IEnumerable<string> names, bool hasMore, bool retriesFirst, QueueWait? wait, CancellationToken cancellationToken)
    {
        long now = Now;
        var elements = names.Where(IsElement).Select(static name => (Name: name, Time: ElementName.TimeOf(name))).ToList();
        var due = elements.Where(element => element.Time <= now)
            .OrderBy(element => retriesFirst && element.Time == 0 ? long.MaxValue : element.Time)
            .ThenBy(static element => element.Name, ElementName.OrderOf(elements.Select(static element => element.Name)));
        foreach (var (name, _) in due)
        {
            await _client.ConnectedAsync(cancellationToken).ConfigureAwait(false);
            if (await WaitOrReleaseAsync(QueueClaim.TryCreateAsync(queue, name), cancellationToken)
                .ConfigureAwait(false) is { } claim)
            {
                return claim;
            }
        }
        wait?.SetDelayed(elements.Where(element => element.Time > now).Select(static element => element.Name), hasMore);
        return null;
    }

    private async Task<IReadOnlyList<string>> ListAsync(string path, QueueWait? wait, CancellationToken cancellationToken) =>
        (await (wait is null
            ? _client.GetChildrenAsync(path, cancellationToken)
            : _client.GetChildrenAsync(path, wait.Watcher, cancellationToken)).ConfigureAwait(false)).Names;

    // The interface of the client has no pages that begin after a name, so a wrapper around the client lists all elements.
    private async Task<(IReadOnlyList<string> Names, bool HasMore)> ListAfterAsync(
        string after, int count, CancellationToken cancellationToken)
    {
        if (_client is not CoordinationClient own)
        {
            var all = await ListAsync(queue.Path, null, cancellationToken).ConfigureAwait(false);
            return ([.. all.Where(name => string.CompareOrdinal(name, after) > 0)], false);
        }
        var request = new ChildrenPageRequest(own.Chroot, queue.Path, after, count, ChildrenPageRequest.Now)
        {
            HasOnlyNames = true,
        };
        var page = await own.SendAsync(request, cancellationToken).ConfigureAwait(false);
        List<string> names = [.. page.Children.Select(static child => child.Name)];
        return (names, !page.IsLast && names is [.., var last] && IsElement(last));
    }
}
