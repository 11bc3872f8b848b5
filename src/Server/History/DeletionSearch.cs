using System.Text;
using Coordination.Engine;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>The deletion of a subtree in several transactions.</summary>
/// <param name="Path">Its root, which was deleted last.</param>
/// <param name="Start">The zxid of the first transaction.</param>
internal sealed record SplitDeletion(string Path, long Start);

/// <summary>Finds where the deletion of a subtree began. Most clients delete one znode at a time, and the root last.</summary>
/// <remarks>The log does not record that transactions belong together. So a deletion includes the earlier deletions below its root
/// by the same session, back to a pause of <see cref="MaxPauseMilliseconds"/> or to another write of that session in the subtree.
/// A repeated command has a new session. So another session with the same address and identities counts, too, unless the subtree
/// was written in between. A result is only a zxid for a deletion that the reader sees, so this search applies no ACLs.</remarks>
/// <param name="maxCost">How much of the log all calls read together. After that, they return the starts found so far.</param>
internal sealed class DeletionSearch(ILog log, Replica replica, long maxCost)
{
    // Longer than a client needs to reconnect after the failure of a server.
    private const int MaxPauseMilliseconds = 30_000;
    private const int HashedBytesPerCost = 16;

    // By the path of the root. An earlier change can still belong to these.
    private readonly Dictionary<byte[], Deletion>.AlternateLookup<ReadOnlySpan<byte>> _open =
        new Dictionary<byte[], Deletion>(ByteSequenceComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    private readonly PathLengths _lengths = new();
    private readonly ClientKeys _clients = new();

    // The time of the oldest change that any open deletion includes.
    private long _oldestTime;
    private long _cost;

    /// <summary>Sets <see cref="PastChange.DeletionStart"/>.</summary>
    /// <param name="changes">The changes of a page, newest first.</param>
    /// <param name="isNeeded">Whether the start of a deletion is shown.</param>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async Task AddStartsAsync(List<PastChange> changes, Func<PastChange, bool> isNeeded, CancellationToken cancellationToken)
    {
        var waiting = new Queue<int>(Enumerable.Range(0, changes.Count).Where(index =>
            changes[index] is { Operation: ZnodeUpdateKind.Deleted, Cause: not ChangeCause.SessionEnd } one && isNeeded(one)));
        var found = new List<(int Index, Deletion Deletion)>();
        while (_cost < maxCost && waiting.TryPeek(out int first))
        {
            var cursor = changes[first].Cursor;
            await SearchAsync(cursor with { Index = cursor.Index + 1 }, long.MaxValue, Visit, cancellationToken);
            // Its row was trimmed meanwhile.
            if (waiting.TryPeek(out int next) && next == first)
                break;
        }
        foreach (var (index, deletion) in found.Where(one => one.Deletion.Start < changes[one.Index].Zxid))
            changes[index] = changes[index] with { DeletionStart = deletion.Start };

        void Visit(LoggedChange logged)
        {
            Extend(logged);
            if (waiting.TryPeek(out int index) && changes[index].Cursor == logged.Cursor)
                found.Add((waiting.Dequeue(), Open(logged)));
        }
    }

    /// <summary>Finds the earliest deletion that had begun at a zxid, but had not ended; null if there is none.</summary>
    /// <param name="roots">The paths that existed at the zxid, have changed since, and are visible to the reader.</param>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async Task<SplitDeletion?> FindAroundAsync(long zxid, IEnumerable<string> roots, CancellationToken cancellationToken)
    {
        // Only the first deletion of a path after the zxid can have begun before it. The keys are the caller's strings, because
        // the paths can have 64 MB.
        var found = roots.Distinct().ToDictionary(static root => root, static Deletion? (_) => null);
        if (found.Count == 0)
            return null;
        var tail = await log.ReadTailAsync(cancellationToken);
        await SearchAsync(HistoryCursor.EndOf(tail.Position), zxid, Visit, cancellationToken);
        return found.Where(one => one.Value?.Start <= zxid).Select(static one => new SplitDeletion(one.Key, one.Value!.Start))
            .MinBy(static deletion => deletion.Start);

        void Visit(LoggedChange logged)
        {
            bool isIncluded = Extend(logged);
            if (isIncluded || logged.Header.Zxid <= zxid || !IsRequestedDeletion(logged))
                return;
            string path = Encoding.UTF8.GetString(logged.Change.Path.Span);
            if (found.ContainsKey(path))
                found[path] = Open(logged);
        }
    }

    private static bool IsRequestedDeletion(in LoggedChange logged) =>
        logged.Change.Kind == EntryKind.Delete && logged.Cause != ChangeCause.SessionEnd;

    private static long TimeOf(in LogRow row) => new BatchReader(row.Body).TryRead(out var entry) ? entry.Header.Time : 0;

    // Visits all changes after a zxid, and earlier ones while they can belong to an open deletion.
    private async Task SearchAsync(HistoryCursor from, long zxid, Action<LoggedChange> visit, CancellationToken cancellationToken)
    {
        _open.Dictionary.Clear();
        _lengths.Clear();
        var rows = new BackwardLogReader(log, from.Position);
        var rowChanges = new RowChanges(replica.LastZxid, static _ => true);
        while (_cost + rows.Cost < maxCost && await rows.ReadAsync(cancellationToken) is { } row)
        {
            int before = row.Position == from.Position ? from.Index : int.MaxValue;
            bool hasMore;
            do
            {
                cancellationToken.ThrowIfCancellationRequested();
                var changes = rowChanges.Read(row, before, out hasMore);
                Array.ForEach(changes, visit);
                if (hasMore)
                    (before, _cost) = (changes[^1].Cursor.Index, _cost + row.Body.Length);
            }
            while (hasMore && _cost < maxCost);
            if (row.FirstZxid <= zxid && (_open.Dictionary.Count == 0 || _oldestTime - TimeOf(row) > MaxPauseMilliseconds))
                break;
        }
        _cost += rows.Cost;
    }

    private Deletion Open(in LoggedChange logged)
    {
        _oldestTime = logged.Header.Time;
        var path = logged.Change.Path.Span;
        var deletion = new Deletion(logged, FindInnermost(path), _clients);
        _lengths.Add(path);
        _open.Dictionary.Add(deletion.Root, deletion);
        return deletion;
    }

    private void Close(Deletion deletion)
    {
        if (!deletion.IsOpen)
            return;
        deletion.IsOpen = false;
        _open.Dictionary.Remove(deletion.Root);
        _lengths.Remove(deletion.Root);
    }

    // The open deletion with the longest root at or above a path.
    private Deletion? FindInnermost(ReadOnlySpan<byte> path)
    {
        for (var root = path; !root.IsEmpty; root = root[..root.LastIndexOf((byte)'/')])
        {
            if (!_lengths.MayContain(root))
                continue;
            _cost += root.Length / HashedBytesPerCost;
            if (_open.TryGetValue(root, out var deletion))
                return deletion;
        }
        return null;
    }

    // Returns whether the change belongs to the deletion of an ancestor.
    private bool Extend(in LoggedChange logged)
    {
        if (_open.Dictionary.Count == 0)
            return false;
        var path = logged.Change.Path.Span;
        bool createsOrDeletes = logged.Change.Kind is EntryKind.Create or EntryKind.Delete;
        bool isIncluded = false;
        for (var deletion = FindInnermost(path); deletion is not null; deletion = deletion.Outer)
        {
            _cost++;
            if (deletion.BeganAfter(logged) || (createsOrDeletes && deletion.Root.Length == path.Length))
            {
                Close(deletion);
            }
            else if (deletion.IsOpen && deletion.BeginsWithCreation(logged))
            {
                deletion.ExcludeStart();
                Close(deletion);
            }
            else if (deletion.IsOpen)
            {
                isIncluded |= deletion.TryInclude(logged);
            }
        }
        if (isIncluded)
            _oldestTime = logged.Header.Time;
        return isIncluded;
    }

    private sealed class Deletion(LoggedChange last, Deletion? outer, ClientKeys clients)
    {
        private readonly UInt128? _client = clients.Of(last.Origin);
        private long _session = last.SessionId;
        private long _time = last.Header.Time;
        // Whether another session has written in the subtree just before the start.
        private bool _followsWrite;
        // The zxid of the second transaction; null if there is only one.
        private long? _afterStart;

        public byte[] Root { get; } = last.Change.Path.ToArray();

        /// <summary>The deletion of the nearest ancestor. It was opened earlier, because an ancestor is deleted later. The link
        /// saves a lookup of each ancestor, which would be quadratic in the depth.</summary>
        public Deletion? Outer => outer;

        public bool IsOpen { get; set; } = true;

        public long Start { get; private set; } = last.Header.Zxid;

        public bool BeganAfter(in LoggedChange earlier) => _time - earlier.Header.Time > MaxPauseMilliseconds
            || (earlier.Change.Kind != EntryKind.Delete && earlier.Header.Zxid < Start && HasSession(earlier));

        /// <summary>A transaction that also creates znodes in the subtree is an ordinary write, such as that of a job.</summary>
        public bool BeginsWithCreation(in LoggedChange earlier) =>
            earlier.Change.Kind == EntryKind.Create && earlier.Header.Zxid == Start && _afterStart is not null;

        public void ExcludeStart() => Start = _afterStart!.Value;

        public bool TryInclude(in LoggedChange earlier)
        {
            _followsWrite |= earlier.Change.Kind != EntryKind.Delete;
            if (!IsRequestedDeletion(earlier) || !(HasSession(earlier) || (!_followsWrite && HasClient(earlier))))
                return false;
            if (earlier.Header.Zxid < Start)
                _afterStart = Start;
            (Start, _session, _time, _followsWrite) = (earlier.Header.Zxid, earlier.SessionId, earlier.Header.Time, false);
            return true;
        }

        private bool HasSession(in LoggedChange logged) => _session != 0 && logged.SessionId == _session;

        private bool HasClient(in LoggedChange logged) => _client is not null && clients.Of(logged.Origin) == _client;
    }
}
