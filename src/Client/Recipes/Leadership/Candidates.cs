namespace Coordination.Client.Recipes;

/// <summary>Finds the leader among the cached children of an election. Not thread-safe.</summary>
/// <remarks>The czxid gives the order, because the counters in the names can overflow. Only the counter is known of a candidate
/// that the client may not read.</remarks>
internal sealed class Candidates(string election)
{
    private const int NumberLength = 10;

    private static readonly Comparer<(long Czxid, string Path)> s_byCzxid = Comparer<(long Czxid, string Path)>.Create(
        static (one, other) => one.Czxid != other.Czxid
            ? one.Czxid.CompareTo(other.Czxid) : string.CompareOrdinal(one.Path, other.Path));

    private static readonly Comparer<string> s_byNumber = Comparer<string>.Create(static (one, other) =>
        unchecked(NumberOf(one) - NumberOf(other)) is not 0 and var distance ? distance : string.CompareOrdinal(one, other));

    private readonly SortedSet<(long Czxid, string Path)> _readable = new(s_byCzxid);
    private readonly Dictionary<string, Znode> _znodes = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _unreadable = new(s_byNumber);

    /// <summary>Takes the next update, and returns its leader; null if there is none.</summary>
    internal KnownLeader? Apply(CacheUpdate update)
    {
        foreach (var change in update.Changes.Where(change => change.Path != election && IsNumbered(change.Path)))
        {
            if (change.Before is { } before)
                _readable.Remove((before.Stat.Czxid, change.Path));
            _znodes.Remove(change.Path);
            _unreadable.Remove(change.Path);
            // The name of an unrelated znode can end with digits, too.
            if (change.Now is { } now && (now.Stat.EphemeralOwner != 0 || HasPrefix(change.Path)))
            {
                _readable.Add((now.Stat.Czxid, change.Path));
                _znodes.Add(change.Path, now);
            }
            else if (change.IsUnreadable && HasPrefix(change.Path))
            {
                _unreadable.Add(change.Path);
            }
        }
        if (update.Unreadable.Contains(election))
            return new KnownLeader(election, Id: null);
        string? first = _readable.Count > 0 ? _readable.Min.Path : null;
        if (_unreadable.Min is { } hidden && (first is null || s_byNumber.Compare(hidden, first) < 0))
            return new KnownLeader(hidden, Id: null);
        return first is null ? null : new KnownLeader(first, _znodes[first].Text);
    }

    private static bool IsNumbered(string path) => SequentialName.TryGetNumber(path, out _);

    private static int NumberOf(string path) => SequentialName.TryGetNumber(path, out int number) ? number : 0;

    // A negative counter can have one more character, which is a hyphen.
    private static bool HasPrefix(string path)
    {
        var start = path.AsSpan(..^NumberLength).TrimEnd('-');
        return start[(start.LastIndexOfAny('/', '-') + 1)..] is "latch" or "lock";
    }
}

/// <param name="Path">The znode of the leader, or that of an election that the client may not list.</param>
/// <param name="Id">Null if the client may not read it.</param>
internal sealed record KnownLeader(string Path, string? Id);
