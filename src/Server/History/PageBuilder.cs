using System.Text;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Builds a page from the changes of the log, which it receives newest first.</summary>
/// <remarks>Entries do not contain what they replace. So after the page is full, the search continues for the earlier changes of
/// its znodes.</remarks>
/// <param name="groups">The groups of a grouped page; otherwise null.</param>
internal sealed class PageBuilder(
    ILog log, Replica replica, PastScope scope, ChangeSelector selector, ChangeGroups? groups, int limit, HistoryLimits limits,
    LogReadRoom.Lease lease)
{
    private readonly PastAccess _access = new(log, replica, scope, limits.ChangeCost, lease);
    private readonly List<ChangeDraft> _drafts = [];
    private readonly Dictionary<byte[], List<ChangeDraft>>.AlternateLookup<ReadOnlySpan<byte>> _incomplete =
        new Dictionary<byte[], List<ChangeDraft>>(ByteSequenceComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
    private long _bytes;

    /// <summary>The last change of a full page; null while the page takes more.</summary>
    public HistoryCursor? Last { get; private set; }

    /// <summary>Whether the search has passed the earliest time of the filter before the page was full.</summary>
    public bool HasPassedFilter { get; private set; }

    public bool IsComplete => !TakesMore && (_incomplete.Dictionary.Count == 0 || _bytes >= 2 * limits.PageBytes);

    private bool TakesMore => Last is null && !HasPassedFilter;

    /// <summary>Whether the page needs the changes of a path.</summary>
    public bool Needs(ReadOnlySpan<byte> path) => scope.Includes(path) && (TakesMore || _incomplete.ContainsKey(path));

    /// <summary>Notes that all changes after a zxid were added.</summary>
    public void Reach(long zxid) => HasPassedFilter |= Last is null && zxid <= selector.After;

    public void Add(in LoggedChange logged)
    {
        var path = logged.Change.Path.Span;
        bool needsPastAcl = false, needsOwner = false;
        bool isTaken = TakesMore && selector.MayInclude(logged, out needsOwner)
            && _access.MayBeVisible(path, logged.Header.Zxid, out needsPastAcl) && _access.MayListNow(path);
        _incomplete.TryGetValue(path, out var later);
        // What the oldest change of a znode does not need, the newer ones have received already.
        if (!isTaken && later?[^1].Needs(logged.Change.Kind) != true)
            return;
        later ??= [];
        var data = Copy(logged.Change);
        foreach (var draft in later)
            draft.Complete(logged, data);
        // Hidden changes take no room in the page.
        if (later.Exists(static draft => draft.IsHidden))
            _drafts.RemoveAll(static draft => draft.IsHidden);
        if (isTaken && new ChangeDraft(logged, data, scope, selector.Filter, needsPastAcl, needsOwner) is { IsHidden: false } taken)
        {
            // A change of the ACL keeps its need for data, on which newer changes of its znode rely.
            if (groups?.IsRepeated(logged) == true && logged.Change.Kind != EntryKind.SetAcl)
                taken.OmitBefore();
            _drafts.Add(taken);
            later.Add(taken);
        }
        _bytes += isTaken ? path.Length + logged.Change.Acl.Length : 0;
        if (isTaken && (_drafts.Count == limit || _bytes >= limits.PageBytes))
            Last = logged.Cursor;
        later.RemoveAll(static draft => draft.IsComplete);
        if (later.Count == 0)
            _incomplete.Remove(path);
        else
            _incomplete.TryAdd(path, later);
    }

    /// <summary>Returns the changes as the reader may see them.</summary>
    /// <param name="end">Where the search has ended; null at the beginning of the log.</param>
    /// <param name="cancellationToken">Cancels the searches for ACLs.</param>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async Task<List<PastChange>> EndAsync(HistoryCursor? end, CancellationToken cancellationToken)
    {
        var earlier = end is { } place ? new EarlierAcls(log, scope, place, limits.ChangeCost, lease) : null;
        var changes = new List<PastChange>();
        foreach (var draft in Enumerable.Reverse(_drafts))
        {
            var change = draft.End(isLogExhausted: end is null);
            if (draft.IsHidden)
                continue;
            byte[] path = Encoding.UTF8.GetBytes(change.Path);
            long position = change.Cursor.Position;
            var visibility = await _access.DecideAsync(path, change.Zxid, position, draft.AllowedThen, cancellationToken);
            // Data can be searched for later, but not a change that the page leaves out.
            if (visibility == PastVisibility.Gap && draft.AllowedThen is null && earlier is not null
                && await earlier.AllowedAsync(path, cancellationToken) is { } found)
            {
                visibility = await _access.DecideAsync(path, change.Zxid, position, found, cancellationToken);
            }
            if (visibility == PastVisibility.Full)
                changes.Add(change);
            else if (visibility == PastVisibility.WithoutData)
                changes.Add(WithoutData(change, isSearchComplete: end is null || draft.AllowedThen is not null));
        }
        changes.Reverse();
        return await KeepListableAsync(changes, cancellationToken);
    }

    private async Task<List<PastChange>> KeepListableAsync(List<PastChange> changes, CancellationToken cancellationToken)
    {
        var ancestors = new AncestorAcls(log, replica, scope, limits.ChangeCost, lease);
        foreach (var change in changes)
            await ancestors.AddAsync(Encoding.UTF8.GetBytes(change.Path), change.Zxid, change.Cursor.Position, cancellationToken);
        await ancestors.SearchAsync(cancellationToken);
        return changes.FindAll(change => ancestors.CouldList(Encoding.UTF8.GetBytes(change.Path), change.Zxid) == true);
    }

    private static PastChange WithoutData(PastChange change, bool isSearchComplete)
    {
        var withheld = new PastData(isSearchComplete ? PastDataStatus.Withheld : PastDataStatus.NotSearched);
        return change with
        {
            Before = change.Before.Status == PastDataStatus.Known ? withheld : change.Before,
            After = change.After.Status == PastDataStatus.Known ? withheld : change.After,
        };
    }

    private PastData Copy(in Change change)
    {
        _bytes += change.Data.Length;
        return new PastData(PastDataStatus.Known, change.HasData ? change.Data.ToArray() : null);
    }
}
