using Coordination.Engine;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Logs;

/// <summary>Applies the entries of a log to a state, one by one.</summary>
/// <remarks>The numbers of writes are removed, because a state ignores a number that it has already applied. The check has to
/// detect duplicates instead.</remarks>
internal sealed class LogReplay(CommittedLog log)
{
    private readonly List<ChangeResult> _results = [];
    private int _next;

    /// <summary>The state after the entries so far.</summary>
    public CoordinationState State { get; } = CoordinationState.Genesis();

    /// <summary>The results of the last entry's changes.</summary>
    public IReadOnlyList<ChangeResult> Results => _results;

    /// <summary>Returns the next entry without applying it.</summary>
    public bool TryPeek(out LogEntry entry)
    {
        bool hasNext = _next < log.Entries.Count;
        entry = hasNext ? log.Entries[_next] : default;
        return hasNext;
    }

    public bool TryApply(out LogEntry entry)
    {
        if (!TryPeek(out entry))
            return false;
        State.Apply(entry with { Once = default }, _results);
        _next++;
        return true;
    }

    /// <summary>Applies all entries up to and including a zxid.</summary>
    /// <returns>Whether an entry has that zxid.</returns>
    public bool AdvanceTo(long zxid)
    {
        while (TryPeek(out var next) && next.Header.Zxid <= zxid)
            TryApply(out _);
        return State.LastZxid == zxid;
    }
}
