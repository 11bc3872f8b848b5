using System.Text;
using System.Text.RegularExpressions;
using Coordination.Engine.Following;
using Coordination.Engine.Log;

namespace Coordination.Server.History;

/// <summary>The changes of a path on one page.</summary>
/// <param name="Pattern">The path, with <c>*</c> for the parts of the name that are generated.</param>
/// <param name="Count">The number of changes, including the newest.</param>
/// <param name="Since">The time of the oldest one.</param>
/// <param name="Descendants">How many descendants the newest change has deleted, too.</param>
internal sealed record ChangeGroup(string Pattern, int Count, DateTimeOffset Since, int Descendants = 0);

/// <summary>Combines the changes of a page by path, so that a few busy znodes do not displace all others.</summary>
/// <remarks>Queues, locks and jobs create a new name for each item. So siblings are one group if their names differ only in a
/// sequence number, a GUID or a time.</remarks>
internal sealed partial class ChangeGroups
{
    private readonly HashSet<string> _searched = [];
    private readonly Dictionary<string, int> _indexes = [];

    // The index of the group whose deletion may be preceded by those of its descendants; -1 for none.
    private int _deletion = -1;

    public static string PatternOf(string path)
    {
        int name = path.LastIndexOf('/') + 1;
        return GeneratedPart().Replace(path, "*", count: -1, startat: name);
    }

    /// <summary>Whether the search has already found a newer change of the same group.</summary>
    public bool IsRepeated(in Change change) => !_searched.Add(PatternOf(Encoding.UTF8.GetString(change.Path.Span)));

    /// <summary>Counts the next older change in the group to which it belongs.</summary>
    /// <param name="page">The newest change of each group.</param>
    /// <returns>False if it has none yet.</returns>
    public bool TryCount(PastChange change, List<PastChange> page)
    {
        if (_deletion >= 0 && page[_deletion] is { Group: { } deleted } top && change.Zxid == top.Zxid
            && change.Operation == ZnodeUpdateKind.Deleted && change.Path.StartsWith($"{top.Path}/", StringComparison.Ordinal))
        {
            page[_deletion] = top with { Group = deleted with { Descendants = deleted.Descendants + 1 } };
            return true;
        }
        if (!_indexes.TryGetValue(PatternOf(change.Path), out int index))
            return false;
        var group = page[index].Group!;
        page[index] = page[index] with { Group = group with { Count = group.Count + 1, Since = change.Time } };
        return true;
    }

    /// <summary>Begins a group with its newest change.</summary>
    public void Add(PastChange change, List<PastChange> page)
    {
        string pattern = PatternOf(change.Path);
        _indexes.Add(pattern, page.Count);
        _deletion = change.Operation == ZnodeUpdateKind.Deleted ? page.Count : -1;
        page.Add(change with { Group = new ChangeGroup(pattern, 1, change.Time) });
    }

    [GeneratedRegex(
        "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}|[0-9a-fA-F]{32}"
        + @"|[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\.[0-9]+)?Z?|[0-9]{10,}")]
    private static partial Regex GeneratedPart();
}
