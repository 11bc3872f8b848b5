using System.Text;
using System.Text.RegularExpressions;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Log;

namespace Coordination.Server.History;

/// <summary>The changes of a path on one page.</summary>
/// <param name="Pattern">The path, with <c>*</c> for the parts of the name that are generated.</param>
/// <param name="Count">The number of changes, including the newest.</param>
/// <param name="Since">The time of the oldest one.</param>
/// <param name="Descendants">How many descendants were deleted with the newest change, or since its
/// <see cref="PastChange.DeletionStart"/>.</param>
/// <param name="FirstDeletion">The zxid of the oldest deletion, if the group has several.</param>
internal sealed record ChangeGroup(
    string Pattern, int Count, DateTimeOffset Since, int Descendants = 0, long? FirstDeletion = null);

/// <summary>Combines the changes of a page by path, so that a few busy znodes do not displace all others.</summary>
/// <remarks>Queues, locks and jobs create a new name for each item. So siblings are one group if their names differ only in a
/// sequence number, a GUID or a time. An operator looks for the first deletion of a mistake, and applications create deleted
/// znodes again. So each deletion begins a group, except in a series: the deletions of such siblings by one session. A job
/// deletes the same name after each tick, so the earlier deletions of one name by one session become a series, too.</remarks>
internal sealed partial class ChangeGroups
{
    private const int MaxGroupsOfOneName = 3;

    private readonly HashSet<string> _searched = [];
    // The number of deletions that the search has found, and the number of their groups on the page.
    private readonly Dictionary<(string Pattern, long Session), int> _searchedDeletions = [];
    private readonly Dictionary<(string Pattern, long Session), int> _shownDeletions = [];
    // The index of the newest group of each pattern.
    private readonly Dictionary<string, int> _indexes = [];
    private readonly Dictionary<(string Pattern, long Session), int> _series = [];
    // The indexes of the groups whose newest change is a deletion, by its path; of several, the oldest so far.
    private readonly Dictionary<string, int> _deletions = [];
    // Hashing every ancestor of a deep path would be quadratic.
    private readonly HashSet<int> _deletedLengths = [];

    public static string PatternOf(string path)
    {
        int name = path.LastIndexOf('/') + 1;
        return GeneratedPart().Replace(path, "*", count: -1, startat: name);
    }

    /// <summary>Whether a change is a deletion that no other kind of change may hide. The end of a session deletes only ephemeral
    /// znodes, which nothing restores.</summary>
    public static bool IsShownDeletion(PastChange change) =>
        change is { Operation: ZnodeUpdateKind.Deleted, Cause: not ChangeCause.SessionEnd };

    /// <summary>Whether the search has already found a newer change of the same group.</summary>
    public bool IsRepeated(in LoggedChange logged)
    {
        string path = Encoding.UTF8.GetString(logged.Change.Path.Span);
        string pattern = PatternOf(path);
        bool isKnown = !_searched.Add(pattern);
        if (logged.Change.Kind != EntryKind.Delete || logged.Cause == ChangeCause.SessionEnd)
            return isKnown;
        return Increment(_searchedDeletions, pattern, logged.SessionId) > MaxGroupsOf(pattern, path);
    }

    /// <summary>Counts the next older change in the group to which it belongs.</summary>
    /// <param name="page">The newest change of each group.</param>
    /// <returns>False if it has none yet.</returns>
    public bool TryCount(PastChange change, List<PastChange> page)
    {
        if (FindDeletion(change, page) is { } top)
        {
            page[top] = page[top] with { Group = page[top].Group! with { Descendants = page[top].Group!.Descendants + 1 } };
            return true;
        }
        string pattern = PatternOf(change.Path);
        bool isDeletion = IsShownDeletion(change);
        bool hasGroup = isDeletion
            ? _series.TryGetValue((pattern, change.SessionId), out int index)
            : _indexes.TryGetValue(pattern, out index);
        if (!hasGroup)
            return false;
        var group = page[index].Group!;
        long? first = isDeletion ? change.DeletionStart ?? change.Zxid : group.FirstDeletion;
        group = group with { Count = group.Count + 1, Since = change.Time, FirstDeletion = first };
        page[index] = page[index] with { Group = group };
        return true;
    }

    /// <summary>Returns the index of the deletion of an ancestor to which a change belongs; null if there is none.</summary>
    public int? FindDeletion(PastChange change, List<PastChange> page)
    {
        if (change.Operation != ZnodeUpdateKind.Deleted)
            return null;
        var deletions = _deletions.GetAlternateLookup<ReadOnlySpan<char>>();
        for (int end = change.Path.LastIndexOf('/'); end > 0; end = change.Path.LastIndexOf('/', end - 1))
        {
            if (_deletedLengths.Contains(end) && deletions.TryGetValue(change.Path.AsSpan(0, end), out int index)
                && change.Zxid >= (page[index].DeletionStart ?? page[index].Zxid))
            {
                return index;
            }
        }
        return null;
    }

    /// <summary>Begins a group with its newest change.</summary>
    public void Add(PastChange change, List<PastChange> page)
    {
        string pattern = PatternOf(change.Path);
        _indexes.TryAdd(pattern, page.Count);
        if (IsShownDeletion(change))
        {
            if (Increment(_shownDeletions, pattern, change.SessionId) == MaxGroupsOf(pattern, change.Path))
                _series.Add((pattern, change.SessionId), page.Count);
            _deletions[change.Path] = page.Count;
            _deletedLengths.Add(change.Path.Length);
        }
        page.Add(change with { Group = new ChangeGroup(pattern, 1, change.Time) });
    }

    private static int MaxGroupsOf(string pattern, string path) => pattern == path ? MaxGroupsOfOneName : 1;

    private static int Increment(Dictionary<(string Pattern, long Session), int> counts, string pattern, long session) =>
        counts[(pattern, session)] = counts.GetValueOrDefault((pattern, session)) + 1;

    [GeneratedRegex(
        "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}|[0-9a-fA-F]{32}"
        + @"|[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\.[0-9]+)?Z?|[0-9]{10,}")]
    private static partial Regex GeneratedPart();
}
