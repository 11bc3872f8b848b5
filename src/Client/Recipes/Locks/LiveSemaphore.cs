namespace Coordination.Client.Recipes;

/// <summary>The protocol of a semaphore whose count is a znode. It has no lock, so takes run in parallel, and a dead client stops
/// no other one.</summary>
/// <remarks>
/// <para>One rule makes it safe. A take creates its lease, then counts all leases, and then reads the count. It keeps the lease
/// only if all leases fit, including the later ones: they may have been granted before the count was lowered. So the holder that
/// has counted last has counted all holders. Clients of 0.8.0 count the earlier leases, which include ours.</para>
/// <para>The line only makes it fair. A client that finds no room gets one place there, and leaves a free lease to each place
/// before its own. The line has the znodes of Curator's lock, so that clients of 0.8.0 wait in the same line.</para>
/// </remarks>
internal sealed class LiveSemaphore
{
    // Limits the delay after takes that have collided to 160 ms.
    private const int MaxMisses = 6;

    // No event shows that the clients at the front of the line are dead, so the others look for free leases at this interval.
    private static readonly TimeSpan s_lookInterval = TimeSpan.FromSeconds(1);

    private readonly ICoordinationClient _client;
    private readonly string _leases;
    private readonly string _line;
    private readonly LeaseCount _count;
    // The count, if the leases are below it. A take creates its missing parents as containers. If it created the count in this way,
    // the server would later delete the number that an operator has set there.
    private readonly string? _existing;

    // How many further takes may try without a look. Only the caller that has the turn of the local line uses it.
    private int _spare;
    // Takes that collide all withdraw, and would collide again if none of them joined the line.
    private bool _hasCollided;

    internal LiveSemaphore(ICoordinationClient client, string leases, string line, LeaseCount count)
    {
        _client = client;
        _leases = leases;
        _line = line;
        _count = count;
        _existing = leases.StartsWith($"{count.Path}/", StringComparison.Ordinal) ? count.Path : null;
    }

    internal async Task<LockHandle> AcquireAsync(CancellationToken cancellationToken)
    {
        for (int misses = 0; ; misses++)
        {
            await DelayAsync(misses, cancellationToken).ConfigureAwait(false);
            using (var turn = await LocalLine.TakeTurnAsync(_client, _leases, _count.Path, cancellationToken).ConfigureAwait(false))
            {
                if (await WaitForRoomAsync(turn, cancellationToken).ConfigureAwait(false) is { } fromLine)
                    return fromLine;
                _spare--;
            }
            if (await TryTakeAsync(yieldsToLine: true, cancellationToken).ConfigureAwait(false) is { } lease)
                return lease;
            Volatile.Write(ref _hasCollided, true);
        }
    }

    /// <summary>Takes a free lease, even if others wait for it.</summary>
    internal async Task<LockHandle?> AcquireFreeAsync(CancellationToken cancellationToken)
    {
        // Of the takes that collide, the last one to withdraw finds the lease free again.
        for (int misses = 0; (await LookAsync(cancellationToken).ConfigureAwait(false)).Free > 0; misses++)
        {
            if (await TryTakeAsync(yieldsToLine: false, cancellationToken).ConfigureAwait(false) is { } lease)
                return lease;
            await DelayAsync(misses, cancellationToken).ConfigureAwait(false);
        }
        return null;
    }

    /// <returns>A lease that the caller got in the line; null if there is room without a place there.</returns>
    private async Task<LockHandle?> WaitForRoomAsync(LocalLine turn, CancellationToken cancellationToken)
    {
        bool mustQueue = Interlocked.Exchange(ref _hasCollided, false);
        if (mustQueue)
            _spare = 0;
        for (int losses = 0; _spare <= 0; losses++)
        {
            await Retry.DelayAsync(_client, losses, cancellationToken).ConfigureAwait(false);
            var usage = await LookAsync(cancellationToken).ConfigureAwait(false);
            if (usage.Spare > 0 && !mustQueue)
            {
                _spare = usage.Spare;
            }
            else if (usage.Count == 0)
            {
                turn.NoteBlocked();
                await _count.WaitUntilPositiveAsync(cancellationToken).ConfigureAwait(false);
            }
            else if (await TryTakeInLineAsync(turn, cancellationToken).ConfigureAwait(false) is { } lease)
            {
                return lease;
            }
        }
        return null;
    }

    /// <returns>Null if the place in the line is lost.</returns>
    private async Task<LockHandle?> TryTakeInLineAsync(LocalLine turn, CancellationToken cancellationToken)
    {
        if (await TryEnterAsync(_line, DistributedLock.Prefix, null, cancellationToken).ConfigureAwait(false) is not { } place)
            return null;
        try
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, place.Session.Ended);
            for (int misses = 0; await WaitInLineAsync(place, turn, linked.Token).ConfigureAwait(false); misses++)
            {
                if (await TryTakeAsync(yieldsToLine: false, linked.Token).ConfigureAwait(false) is { } lease)
                    return lease;
                await DelayAsync(misses, linked.Token).ConfigureAwait(false);
            }
            return null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            EphemeralNode.Abandon(place.LeaveAsync());
        }
    }

    /// <summary>Waits until a lease is free for this place and for each earlier one.</summary>
    /// <returns>False if the place was deleted.</returns>
    private async Task<bool> WaitInLineAsync(ContenderNode place, LocalLine turn, CancellationToken cancellationToken)
    {
        while (true)
        {
            var listing = Attempts.RunAsync(
                _client, () => OptionalRead.ChildrenAsync(_client, _line, cancellationToken).AsTask(), cancellationToken);
            var looking = LookAsync(cancellationToken);
            await Task.WhenAll(listing, looking).ConfigureAwait(false);
            var line = place.Place.Sort(await listing.ConfigureAwait(false));
            var usage = await looking.ConfigureAwait(false);

            int ahead = line.IndexOf(place.Name);
            if (ahead < 0)
                return false;
            if (usage.Free > ahead)
                return true;
            turn.NoteBlocked();
            await WaitForChangeAsync(usage, ahead == 0 ? null : $"{_line}/{line[ahead - 1]}", cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <param name="seen">What the last look has found.</param>
    /// <param name="predecessor">The previous place in the line; null at its front.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    private async Task WaitForChangeAsync(Usage seen, string? predecessor, CancellationToken cancellationToken)
    {
        // A release wakes only the front of the line. A lease that stays free may be meant for a dead client, which wakes none.
        bool watchesLeases = predecessor is null || seen.Free > 0;
        var interval = predecessor is null ? Timeout.InfiniteTimeSpan : s_lookInterval;
        var signal = new ChangeSignal();
        try
        {
            bool hasChanged = await RepeatAsync(WatchAsync).ConfigureAwait(false);
            while (!hasChanged)
            {
                await signal.Changed.WaitAsync(interval, _client.TimeProvider, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                hasChanged = signal.Changed.IsCompleted || await RepeatAsync(HasFreeAsync).ConfigureAwait(false);
            }
        }
        finally
        {
            foreach (string path in new[] { _count.Path, _leases, predecessor }.OfType<string>())
                _client.Forget(path, signal.Notify);
        }

        Task<bool> RepeatAsync(Func<Task<bool>> step) => Attempts.RunAsync(_client, step, cancellationToken);

        async Task<bool> HasFreeAsync() => await CountChildrenAsync(_leases, cancellationToken).ConfigureAwait(false) < seen.Count;

        // Returns whether anything has changed between the look and the watches.
        async Task<bool> WatchAsync()
        {
            if (await _count.ReadAsync(signal.Notify, cancellationToken).ConfigureAwait(false) != seen.Count)
                return true;
            if (predecessor is not null
                && await _client.ExistsAsync(predecessor, signal.Notify, cancellationToken).ConfigureAwait(false) is null)
            {
                return true;
            }
            try
            {
                return watchesLeases && seen.Leases
                    > (await _client.GetChildrenAsync(_leases, signal.Notify, cancellationToken).ConfigureAwait(false)).Names.Count;
            }
            catch (NoNodeException)
            {
                return seen.Leases > 0;
            }
        }
    }

    private async Task<LockHandle?> TryTakeAsync(bool yieldsToLine, CancellationToken cancellationToken)
    {
        Usage usage = default;
        var node = await TryEnterAsync(_leases, DistributedSemaphore.Prefix, ReadAfterCreateAsync, cancellationToken)
            .ConfigureAwait(false);
        if (node is null)
            return null;
        int room = yieldsToLine ? usage.Spare : usage.Free;
        // Without any lease, another client has deleted this one.
        if (room >= 0 && usage.Leases > 0 && node.Session.IsAlive)
            return new LockHandle(_client, node);
        EphemeralNode.Abandon(node.LeaveAsync());
        return null;

        async Task ReadAfterCreateAsync() => usage = await ReadAsync(CancellationToken.None).ConfigureAwait(false);
    }

    private async Task<ContenderNode?> TryEnterAsync(
        string parent, string prefix, Func<Task>? read, CancellationToken cancellationToken)
    {
        try
        {
            return await ContenderNode.EnterAsync(_client, parent, prefix, default, cancellationToken, _existing, read)
                .ConfigureAwait(false);
        }
        catch (NoNodeException) when (_existing is not null)
        {
            // The count was deleted with the znodes below it.
            return null;
        }
    }

    private Task<Usage> LookAsync(CancellationToken cancellationToken) =>
        Attempts.RunAsync(_client, () => ReadAsync(cancellationToken), cancellationToken);

    // Requests keep their order, so the count is read last. A lease that was released after the count was lowered admits no take.
    private async Task<Usage> ReadAsync(CancellationToken cancellationToken)
    {
        int[] numbers = await Task.WhenAll(
            CountChildrenAsync(_line, cancellationToken), CountChildrenAsync(_leases, cancellationToken),
            _count.ReadAsync(null, cancellationToken)).ConfigureAwait(false);
        return new Usage(Waiters: numbers[0], Leases: numbers[1], Count: numbers[2]);
    }

    private async Task<int> CountChildrenAsync(string path, CancellationToken cancellationToken) =>
        (await _client.ExistsAsync(path, cancellationToken).ConfigureAwait(false))?.NumChildren ?? 0;

    private Task DelayAsync(int misses, CancellationToken cancellationToken) =>
        Retry.DelayAsync(_client, Math.Min(misses, MaxMisses), cancellationToken);

    private readonly record struct Usage(int Waiters, int Leases, int Count)
    {
        internal int Free => Count - Leases;

        /// <summary>The free leases that remain if each waiter takes one.</summary>
        internal int Spare => Free - Waiters;
    }
}
