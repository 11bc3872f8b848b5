using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The wait of a consumer that has found no element: for a new one, a released one, or a delayed one.</summary>
/// <remarks>On silos, the events name the elements and the claims. So the consumer knows which elements may be free, and sends no
/// request for one that another consumer has claimed or completed. On Apache ZooKeeper, it looks again after each event.</remarks>
internal sealed class QueueWait(DistributedQueue queue) : IAsyncDisposable
{
    /// <summary>How many delayed elements one look finds.</summary>
    internal const int MaxDelayed = 16;

    private const int MaxCandidates = 1024;

    // The time within which consumers that compete try a claim. Most of them then receive the first one's claim before their turn.
    private const int MaxJitterMilliseconds = 50;

    // A claim that needs a lease takes several times as long.
    private const int MaxJitterWithLimitMilliseconds = 250;

    private static readonly TimeSpan _minPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan _maxPause = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly ChangeSignal _signal = new();
    private readonly List<IAsyncDisposable> _watches = [];

    // The elements that may be free, with the times at which they are due.
    private readonly Dictionary<string, long> _candidates = new(StringComparer.Ordinal);

    // The time up to which the candidates contain all delayed elements.
    private long _knownUntil = long.MinValue;

    // Whether anything may have changed since the last look began.
    private bool _hasGap;
    private bool _hasCompetitors;
    private long _lastClaimZxid = -1;
    private long _lookedAt;
    private int _gaps;

    /// <summary>For one-shot watches on the children of the queue and of its claims.</summary>
    internal Action<WatchEvent> Watcher => NoteGap;

    private TimeProvider RealTime => queue.Client.TimeProvider;

    private long Now => queue.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Watches the children without listing them, which only a persistent watch can do.</summary>
    internal async Task WatchAsync(CancellationToken cancellationToken)
    {
        // A recursive watch omits the claims that the client may not read. The plain one reports them without their names.
        (string, AddWatchMode, Action<WatchEvent>)[] watches =
        [
            (queue.Path, AddWatchMode.PersistentRecursive, NoteElement),
            (queue.ClaimPath, AddWatchMode.PersistentRecursive, NoteClaim),
            (queue.ClaimPath, AddWatchMode.Persistent, NoteAnyClaim),
        ];
        foreach (var (path, mode, watcher) in watches.Skip(_watches.Count))
        {
            var watching = queue.Client.WatchAsync(path, mode, watcher, CancellationToken.None).AsTask();
            _watches.Add(await EphemeralNode.WaitOrReleaseAsync(
                watching, static watch => watch.DisposeAsync().AsTask(), cancellationToken).ConfigureAwait(false));
        }
    }

    /// <summary>Called before a look at the elements that are due at a time, which reflects all earlier events.</summary>
    /// <returns>Whether the delayed elements are known, so that they need not be listed.</returns>
    internal bool BeginLook(long now)
    {
        lock (_gate)
        {
            _lookedAt = RealTime.GetTimestamp();
            _hasGap = false;
            foreach (var (name, _) in _candidates.Where(candidate => candidate.Value <= now))
                _candidates.Remove(name);
            return _knownUntil > now;
        }
    }

    /// <summary>Takes the elements that a look has found and that are not due.</summary>
    /// <param name="delayed">Their names.</param>
    /// <param name="hasMore">Whether the queue has later ones.</param>
    internal void SetDelayed(IEnumerable<string> delayed, bool hasMore)
    {
        var first = delayed.OrderBy(ElementName.TimeOf).Take(MaxDelayed).ToList();
        lock (_gate)
        {
            if (_hasGap)
                return;
            bool isComplete = !hasMore && first.Count < MaxDelayed;
            _knownUntil = isComplete ? long.MaxValue : first is [.., var last] ? ElementName.TimeOf(last) : long.MinValue;
            first.ForEach(AddCandidate);
        }
    }

    /// <summary>Waits until an element may be free and due.</summary>
    internal async Task WaitAsync(CancellationToken cancellationToken)
    {
        do
        {
            while (NextLook() is var next && next > Now)
                await SleepAsync(next, cancellationToken).ConfigureAwait(false);
            await Task.Delay(NextPause(), RealTime, cancellationToken).ConfigureAwait(false);
        }
        while (NextLook() > Now);
    }

    public async ValueTask DisposeAsync()
    {
        queue.Client.Forget(queue.Path, Watcher);
        queue.Client.Forget(queue.ClaimPath, Watcher);
        foreach (var watch in _watches)
            await watch.DisposeAsync().ConfigureAwait(false);
    }

    private static string? ElementOf(WatchEvent watchEvent, string parent) =>
        watchEvent.Path.Length > parent.Length && watchEvent.Path[(parent.Length + 1)..] is var name
        && name.StartsWith(ElementName.Prefix, StringComparison.Ordinal) && !name.Contains('/', StringComparison.Ordinal)
            ? name : null;

    private long NextLook()
    {
        lock (_gate)
        {
            _signal.Reset();
            return _candidates.Values.Append(_knownUntil).Min();
        }
    }

    // A gap does not show whether an element is free, and each consumer has it. So one that finds nothing looks less often.
    private TimeSpan NextPause()
    {
        lock (_gate)
        {
            int maxJitter = queue.Options.LimitPath is null ? MaxJitterMilliseconds : MaxJitterWithLimitMilliseconds;
            if (!_hasGap)
                return TimeSpan.FromMilliseconds(_hasCompetitors ? Random.Shared.Next(maxJitter) : 0);
            _gaps = Math.Min(_gaps + 1, Retry.MaxFailures);
            var pause = SchedulingRules.Backoff(_minPause, _maxPause, _gaps) * (0.5 + Random.Shared.NextDouble() / 2)
                - RealTime.GetElapsedTime(_lookedAt);
            return pause > TimeSpan.Zero ? pause : TimeSpan.Zero;
        }
    }

    private async Task SleepAsync(long until, CancellationToken cancellationToken)
    {
        var timeout = until == long.MaxValue
            ? Timeout.InfiniteTimeSpan
            : TimeSpan.FromMilliseconds(Math.Clamp(until - Now, 1, int.MaxValue));
        using var due = new CancellationTokenSource(timeout, queue.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(due.Token, cancellationToken);
        // The clock of a test may have passed the time before the timer existed, and may never move again.
        if (until > Now)
            await _signal.Changed.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private void NoteElement(WatchEvent watchEvent)
    {
        lock (_gate)
        {
            if (watchEvent.Type == WatchEventType.None)
                NoteGap(watchEvent);
            else if (ElementOf(watchEvent, queue.Path) is not { } name)
                return;
            else if (watchEvent.Type == WatchEventType.NodeCreated)
                AddCandidate(name);
            else if (watchEvent.Type == WatchEventType.NodeDeleted)
                _candidates.Remove(name);
        }
    }

    private void NoteClaim(WatchEvent watchEvent)
    {
        if (watchEvent.Type == WatchEventType.None || ElementOf(watchEvent, queue.ClaimPath) is not { } name)
            return;
        lock (_gate)
        {
            _lastClaimZxid = watchEvent.Zxid;
            _hasCompetitors |= watchEvent.Type == WatchEventType.NodeCreated;
            if (watchEvent.Type == WatchEventType.NodeCreated)
                _candidates.Remove(name);
            else if (watchEvent.Type == WatchEventType.NodeDeleted)
                AddCandidate(name);
        }
    }

    // The event of a child precedes that of its parent.
    private void NoteAnyClaim(WatchEvent watchEvent)
    {
        lock (_gate)
        {
            bool isExplained = watchEvent.Zxid >= 0 && watchEvent.Zxid == _lastClaimZxid;
            // The end of a session deletes several claims with one zxid.
            _lastClaimZxid = -1;
            if (watchEvent.Type == WatchEventType.None || (watchEvent.Type == WatchEventType.NodeChildrenChanged && !isExplained))
                NoteGap(watchEvent);
        }
    }

    private void NoteGap(WatchEvent watchEvent)
    {
        lock (_gate)
        {
            _hasGap = true;
            _knownUntil = long.MinValue;
            _candidates.Clear();
            _signal.Notify(watchEvent);
        }
    }

    private void AddCandidate(string name)
    {
        _candidates[name] = ElementName.TimeOf(name);
        if (_candidates.Count > MaxCandidates)
            NoteGap(default);
        _signal.Notify(default);
    }
}
