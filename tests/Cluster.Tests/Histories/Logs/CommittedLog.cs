using Coordination.Engine.Log;
using Coordination.Storage;

namespace Coordination.Cluster.Tests.Histories.Logs;

/// <summary>All entries of a log.</summary>
internal sealed class CommittedLog
{
    private readonly Dictionary<(long Session, int Xid), List<LogEntry>> _byRequest = [];
    private readonly Dictionary<long, LogEntry> _byZxid = [];

    public CommittedLog(IReadOnlyList<LogEntry> entries)
    {
        Entries = entries;
        foreach (var entry in entries)
        {
            _byZxid.TryAdd(entry.Header.Zxid, entry);
            if (entry.Header.SessionId == 0)
                continue;
            var request = (entry.Header.SessionId, entry.Header.Cxid);
            if (!_byRequest.TryGetValue(request, out var written))
                _byRequest.Add(request, written = []);
            written.Add(entry);
        }
    }

    public IReadOnlyList<LogEntry> Entries { get; }

    /// <summary>The entries that raise the format level, in order; none if the log began with the highest level.</summary>
    public IEnumerable<LogEntry> Raises => Entries.Where(entry => entry.Change.Kind == EntryKind.FormatLevel);

    public long LastZxid => Entries.Count == 0 ? 0 : Entries[^1].Header.Zxid;

    public static CommittedLog Of(IEnumerable<LogRow> rows)
    {
        var entries = new List<LogEntry>();
        foreach (var row in rows)
        {
            var reader = new BatchReader(row.Body);
            while (reader.TryRead(out var entry))
                entries.Add(entry);
        }
        return new CommittedLog(entries);
    }

    /// <summary>The sessions that are open at the end of the log.</summary>
    public HashSet<long> OpenSessions() => [.. SessionsOf(EntryKind.OpenSession).Except(SessionsOf(EntryKind.CloseSession))];

    /// <summary>The entries of a request: at most one, unless a promise is violated.</summary>
    public IReadOnlyList<LogEntry> Of(long session, int xid) =>
        _byRequest.TryGetValue((session, xid), out var entries) ? entries : [];

    /// <summary>Whether clients could number their writes at a zxid. An older format does not support it.</summary>
    public bool SupportsNumbersAt(long zxid)
    {
        var raise = Raises.FirstOrDefault(raise => raise.Change.Number >= LogFormat.OnceLevel);
        return raise.Header.Zxid <= zxid;
    }

    public bool TryGet(long zxid, out LogEntry entry) => _byZxid.TryGetValue(zxid, out entry);

    private IEnumerable<long> SessionsOf(EntryKind kind) =>
        Entries.Where(entry => entry.Change.Kind == kind).Select(static entry => entry.Change.SessionId);
}
