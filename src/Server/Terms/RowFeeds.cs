using Coordination.Storage;

namespace Coordination.Server.Terms;

/// <summary>Hands committed rows to the polls of other silos, and knows which silos poll.</summary>
/// <remarks>A silo keeps several polls waiting, so a row leaves at once. A silo that stops polling costs a bounded amount of
/// memory, and reads what it has missed from the database.</remarks>
/// <param name="self">This silo, whose polls only keep the grain activated.</param>
internal sealed class RowFeeds(Guid self, TimeProvider time)
{
    /// <summary>How long a poll waits for rows.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private const int MaxPolls = 8;
    private const int MaxBytes = 8 << 20;

    private static readonly TimeSpan _maxSilence = MaxWait + TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, Feed> _feeds = [];

    /// <summary>Whether a silo has polled recently.</summary>
    public bool IsHeard(Guid silo)
    {
        lock (_lock)
            return _feeds.TryGetValue(silo, out var feed) && IsHeard(feed);
    }

    /// <summary>Waits for the next rows of a silo, at most for <see cref="MaxWait"/>.</summary>
    /// <returns>Null if the poll has arrived before. Anybody on the network can repeat one, which must not keep a dead silo
    /// alive.</returns>
    public async Task<IReadOnlyList<LogRow>?> PollAsync(MessageId poll)
    {
        var rows = new TaskCompletionSource<IReadOnlyList<LogRow>>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (!_feeds.TryGetValue(poll.Sender, out var feed))
                _feeds[poll.Sender] = feed = new Feed();
            if (!feed.TryCount(poll.Number))
                return null;
            feed.HeardAt = time.GetTimestamp();
            if (feed.Polls.Count == MaxPolls)
                feed.Polls.Dequeue().TrySetResult([]);
            feed.Polls.Enqueue(rows);
            feed.Deliver();
        }
        await using var timer = time.CreateTimer(_ => rows.TrySetResult([]), null, MaxWait, Timeout.InfiniteTimeSpan);
        return await rows.Task;
    }

    /// <param name="rows">Their bodies must not change afterwards.</param>
    public void Publish(IReadOnlyList<LogRow> rows)
    {
        long bytes = rows.Sum(static row => (long)row.Body.Length);
        lock (_lock)
        {
            foreach (var (silo, feed) in _feeds)
            {
                if (silo == self)
                    continue;
                feed.Rows.AddRange(rows);
                feed.Bytes += bytes;
                feed.Deliver();
                if (feed.Bytes > MaxBytes || !IsHeard(feed))
                    (feed.Rows, feed.Bytes) = ([], 0);
            }
        }
    }

    /// <summary>Forgets the silent silos that have left the cluster.</summary>
    public void Keep(Func<Guid, bool> isMember)
    {
        lock (_lock)
        {
            foreach (var (silo, feed) in _feeds)
            {
                if (!IsHeard(feed) && !isMember(silo))
                    _feeds.Remove(silo);
            }
        }
    }

    private bool IsHeard(Feed feed) => time.GetElapsedTime(feed.HeardAt) < _maxSilence;

    private sealed class Feed
    {
        // Polls overtake each other. Bit N says whether the poll with the number _highest - N has arrived.
        private long _highest;
        private ulong _seen;

        public long HeardAt { get; set; }

        /// <summary>The oldest first. Those whose time is over are completed.</summary>
        public Queue<TaskCompletionSource<IReadOnlyList<LogRow>>> Polls { get; } = [];

        /// <summary>The rows that have found no poll.</summary>
        public List<LogRow> Rows { get; set; } = [];

        public long Bytes { get; set; }

        public bool TryCount(long number)
        {
            if (number > _highest)
                (_seen, _highest) = (number - _highest < 64 ? _seen << (int)(number - _highest) : 0, number);
            ulong bit = _highest - number < 64 ? 1UL << (int)(_highest - number) : 0;
            bool isNew = (~_seen & bit) != 0;
            _seen |= bit;
            return isNew;
        }

        public void Deliver()
        {
            while (Rows.Count > 0 && Polls.TryDequeue(out var poll))
            {
                if (poll.TrySetResult(Rows))
                    (Rows, Bytes) = ([], 0);
            }
        }
    }
}
