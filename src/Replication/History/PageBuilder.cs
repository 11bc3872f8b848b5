using System.Text;
using Coordination.Engine;
using Coordination.Engine.Log;

namespace Coordination.Replication.History;

/// <summary>Builds a page from the changes of the log, which it receives newest first.</summary>
/// <remarks>Entries do not contain what they replace. So after the page is full, the search continues for the earlier changes of
/// its znodes.</remarks>
internal sealed class PageBuilder(HistoryQuery query, HistoryAccess access, long maxBytes)
{
    private readonly byte[] _top = Encoding.UTF8.GetBytes(query.Path);
    private readonly List<ChangeDraft> _drafts = [];
    private readonly Dictionary<byte[], List<ChangeDraft>>.AlternateLookup<ReadOnlySpan<byte>> _incomplete =
        new Dictionary<byte[], List<ChangeDraft>>(ByteSequenceComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
    private long _bytes;

    /// <summary>The last change of a full page; null while the page takes more.</summary>
    public HistoryCursor? Last { get; private set; }

    public bool IsComplete => Last is not null && (_incomplete.Dictionary.Count == 0 || _bytes >= 2 * maxBytes);

    /// <summary>Whether the page needs the changes of a path.</summary>
    public bool Needs(ReadOnlySpan<byte> path) =>
        (query.IsRecursive ? ZnodePath.IsAtOrBelow(path, _top) : path.SequenceEqual(_top))
        && (Last is null || _incomplete.ContainsKey(path));

    public void Add(in LoggedChange logged)
    {
        var path = logged.Change.Path.Span;
        bool needsPastAcl = false;
        bool isTaken = Last is null && access.AllowsNow(path, logged.Header.Zxid, out needsPastAcl);
        _incomplete.TryGetValue(path, out var later);
        // What the oldest change of a znode does not need, the newer ones have received already.
        if (!isTaken && later?[^1].Needs(logged.Change.Kind) != true)
            return;
        later ??= [];
        var data = Copy(logged.Change);
        foreach (var draft in later)
            draft.Complete(logged, data);
        if (isTaken)
        {
            var draft = new ChangeDraft(logged, data, access, needsPastAcl);
            _drafts.Add(draft);
            later.Add(draft);
            _bytes += path.Length + logged.Change.Acl.Length;
            if (_drafts.Count == query.Limit || _bytes >= maxBytes)
                Last = logged.Cursor;
        }
        later.RemoveAll(static draft => draft.IsComplete);
        if (later.Count == 0)
            _incomplete.Remove(path);
        else
            _incomplete.TryAdd(path, later);
    }

    /// <inheritdoc cref="ChangeDraft.End"/>
    public List<PastChange> End(bool isLogExhausted) =>
        [.. _drafts.Where(static draft => !draft.IsHidden).Select(draft => draft.End(isLogExhausted))];

    private PastData Copy(in Change change)
    {
        _bytes += change.Data.Length;
        return new PastData(PastDataStatus.Known, change.HasData ? change.Data.ToArray() : null);
    }
}
