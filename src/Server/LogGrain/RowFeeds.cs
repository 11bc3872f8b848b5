using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>Hands rows to the polls of other silos, and knows which silos poll.</summary>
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
    public async Task<GrainReply?> PollAsync(MessageId call, bool acceptsEarlyRows)
    {
        var poll = new Poll(call);
        lock (_lock)
        {
            if (!_feeds.TryGetValue(call.Sender, out var feed))
                _feeds[call.Sender] = feed = new Feed();
            if (!feed.TryCount(call.Number))
                return null;
            if (call.Number == feed.Highest)
                feed.AcceptsEarlyRows = acceptsEarlyRows;
            feed.HeardAt = time.GetTimestamp();
            if (feed.Polls.Count == MaxPolls)
                feed.Polls.Dequeue().TryAnswer(ReplyKind.Accepted, []);
            feed.Polls.Enqueue(poll);
            feed.Deliver();
        }
        await using var timer = time.CreateTimer(
            _ => poll.TryAnswer(ReplyKind.Accepted, []), null, MaxWait, Timeout.InfiniteTimeSpan);
        return await poll.Reply;
    }

    /// <summary>Sends the rows of an append that begins now, if a silo accepts early rows and one of its polls waits.</summary>
    /// <param name="rows">Neither the list nor the bodies may change afterwards.</param>
    /// <returns>Whether the rows are on their way. The silo then learns of their commit from the database.</returns>
    public bool TryPublishEarly(Guid silo, IReadOnlyList<LogRow> rows)
    {
        lock (_lock)
        {
            return silo != self && _feeds.TryGetValue(silo, out var feed) && feed.AcceptsEarlyRows
                && feed.TryAnswer(ReplyKind.Early, rows);
        }
    }

    /// <param name="rows">Committed rows. Their bodies must not change afterwards.</param>
    /// <param name="except">The silos that have received them early.</param>
    public void Publish(IReadOnlyList<LogRow> rows, IReadOnlySet<Guid>? except = null)
    {
        long bytes = rows.Sum(static row => (long)row.Body.Length);
        lock (_lock)
        {
            foreach (var (silo, feed) in _feeds)
            {
                if (silo == self || except?.Contains(silo) == true)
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

    private sealed class Poll(MessageId call)
    {
        private readonly TaskCompletionSource<GrainReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<GrainReply> Reply => _reply.Task;

        public bool TryAnswer(ReplyKind kind, IReadOnlyList<LogRow> rows) => _reply.TrySetResult(new GrainReply(call, kind, rows));
    }

    private sealed class Feed
    {
        // Polls overtake each other. Bit N says whether the poll with the number Highest - N has arrived.
        private ulong _seen;

        public long Highest { get; private set; }

        /// <summary>What the poll with the highest number has asked for. It also applies to the earlier polls that wait.</summary>
        public bool AcceptsEarlyRows { get; set; }

        public long HeardAt { get; set; }

        /// <summary>The oldest first. Those whose time is over are completed.</summary>
        public Queue<Poll> Polls { get; } = [];

        /// <summary>The rows that have found no poll.</summary>
        public List<LogRow> Rows { get; set; } = [];

        public long Bytes { get; set; }

        public bool TryCount(long number)
        {
            if (number > Highest)
                (_seen, Highest) = (number - Highest < 64 ? _seen << (int)(number - Highest) : 0, number);
            ulong bit = Highest - number < 64 ? 1UL << (int)(Highest - number) : 0;
            bool isNew = (~_seen & bit) != 0;
            _seen |= bit;
            return isNew;
        }

        public void Deliver()
        {
            if (Rows.Count > 0 && TryAnswer(ReplyKind.Accepted, Rows))
                (Rows, Bytes) = ([], 0);
        }

        public bool TryAnswer(ReplyKind kind, IReadOnlyList<LogRow> rows)
        {
            while (Polls.TryDequeue(out var poll))
            {
                if (poll.TryAnswer(kind, rows))
                    return true;
            }
            return false;
        }
    }
}
