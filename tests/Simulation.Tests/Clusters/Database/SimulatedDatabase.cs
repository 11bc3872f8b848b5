using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Storage;
using Coordination.Testing.States;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>The shared database. Each method is one statement or one transaction.</summary>
internal sealed class SimulatedDatabase(Simulator simulator)
{
    private const int MaxTrimmed = 4;
    private const int MaxNumber = 254;

    private static readonly TimeSpan _lockTimeout = TimeSpan.FromMilliseconds(100);

    private readonly List<LogRow> _rows = [];
    private readonly SortedDictionary<int, SiloRecord> _silos = [];
    private long _lastOrder;
    private long _term;
    private object? _lockOwner;
    private TimeSpan _lockedAt;

    /// <summary>The identity of the log.</summary>
    public Guid Incarnation { get; } = new(1, 0, 0, new byte[8]);

    public LogTail Tail => _rows.Count == 0 ? default : _rows[^1].AsTail();

    /// <summary>The last row that was trimmed.</summary>
    public LogTail LastTrimmed { get; private set; }

    public TimeSpan Now => simulator.Now;

    public CheckpointRows Checkpoint { get; private set; } = CheckpointRows.Genesis(LogFormat.FirstLevel);

    /// <summary>The registered silos.</summary>
    public IReadOnlyCollection<SiloRecord> Silos => _silos.Values;

    /// <summary>Raised when a row has been committed.</summary>
    public event Action<LogRow>? Appended;

    /// <summary>Returns the row at a position, even if it was trimmed.</summary>
    public LogRow? RowAt(long position) => position >= 1 && position <= _rows.Count ? _rows[(int)position - 1] : null;

    /// <summary>Inserts rows after their predecessor.</summary>
    public bool TryInsert(LogRow[] rows, in LogTail expected)
    {
        if (Tail != expected || rows[0].Position != expected.Position + 1)
            return false;
        foreach (var row in rows)
            Insert(row);
        return true;
    }

    /// <summary>Copies the contents.</summary>
    public DatabaseBackup CreateBackup() => new([.. _rows], LastTrimmed, Checkpoint.Copy(), [.. _silos.Values]);

    /// <summary>Restores the contents of a backup.</summary>
    public void Restore(DatabaseBackup backup)
    {
        _rows.Clear();
        _rows.AddRange(backup.Rows);
        LastTrimmed = backup.LastTrimmed;
        Checkpoint = backup.Checkpoint.Copy();
        _silos.Clear();
        foreach (var silo in backup.Silos)
            _silos.Add(silo.Number, silo);
        _lockOwner = null;
    }

    /// <summary>Whether another silo holds the append lock.</summary>
    public bool IsLockedByAnother(object self) =>
        _lockOwner is not null && _lockOwner != self && simulator.Now - _lockedAt < _lockTimeout;

    /// <summary>Acquires the append lock unless another silo holds it.</summary>
    public bool TryLock(object self)
    {
        if (IsLockedByAnother(self))
            return false;
        (_lockOwner, _lockedAt) = (self, simulator.Now);
        return true;
    }

    /// <summary>Releases the append lock if the silo holds it.</summary>
    public void Unlock(object self)
    {
        if (_lockOwner == self)
            _lockOwner = null;
    }

    /// <summary>Reads the tail at a position that was not trimmed.</summary>
    public LogTail? ReadAt(long position) => position > LastTrimmed.Position ? RowAt(position)?.AsTail() : null;

    /// <summary>Reads the next rows that were not trimmed.</summary>
    public List<LogRow> ReadAfter(long position, long through, int maxRows) =>
        [.. _rows.Skip((int)Math.Max(position, LastTrimmed.Position)).Take(maxRows).Where(row => row.Position <= through)];

    /// <summary>Finds the first position from which on the rows have at most a number of bytes.</summary>
    public long FindFirstOfLast(long bytes)
    {
        long first = Math.Max(1, Tail.Position);
        for (long position = first; position > LastTrimmed.Position && position > 0; position--)
        {
            bytes -= RowAt(position)?.Body.Length ?? 0;
            if (bytes < 0)
                break;
            first = position;
        }
        return first;
    }

    /// <summary>Trims some rows that are in the checkpoint.</summary>
    /// <returns>Whether there are more to trim.</returns>
    public bool Trim(long firstKept)
    {
        firstKept = Math.Min(firstKept, Math.Min(Tail.Position, Checkpoint.State.Position + 1));
        long last = Math.Min(firstKept - 1, LastTrimmed.Position + MaxTrimmed);
        if (last > LastTrimmed.Position)
            LastTrimmed = RowAt(last)!.Value.AsTail();
        return LastTrimmed.Position + 1 < firstKept;
    }

    /// <summary>Applies a delta if it begins at the checkpoint's state and the log contains its last rows.</summary>
    public bool Advance(CheckpointDelta delta)
    {
        var target = new AppliedRow(delta.Target.Position, delta.Target.Checksum);
        if (Checkpoint.State != delta.Base || !Has(target) || !Has(delta.Applied ?? target))
            return false;
        Checkpoint.CarryOut(delta);
        return true;
    }

    private bool Has(AppliedRow row) => RowAt(row.Position)?.Checksum == row.Checksum;

    /// <summary>Registers a silo.</summary>
    /// <returns>Its number.</returns>
    public int Enter(SiloEntry entry)
    {
        int number = Enumerable.Range(1, MaxNumber).First(free => !_silos.ContainsKey(free));
        _silos.Add(number, new SiloRecord(entry, number, ++_lastOrder, _term << 32));
        return number;
    }

    /// <summary>Increments the heartbeat of a silo.</summary>
    public bool Beat(Guid identity)
    {
        foreach (var silo in _silos.Values)
        {
            if (silo.Identity != identity)
                continue;
            _silos[silo.Number] = silo with { Heartbeat = silo.Heartbeat + 1 };
            return true;
        }
        return false;
    }

    /// <summary>Counts heartbeats from a new start, as a new leader of an ensemble does.</summary>
    public void BeginTerm(int heartbeats)
    {
        _term++;
        foreach (var silo in _silos.Values.ToArray())
            _silos[silo.Number] = silo with { Heartbeat = (_term << 32) + heartbeats };
    }

    /// <summary>Removes a silo.</summary>
    public void Leave(Guid identity)
    {
        foreach (int number in _silos.Values.Where(silo => silo.Identity == identity).Select(silo => silo.Number).ToArray())
            _silos.Remove(number);
    }

    /// <summary>Removes a silo unless its heartbeat has changed.</summary>
    public bool Remove(SiloRecord silo)
    {
        if (!_silos.TryGetValue(silo.Number, out var entered) || entered.Identity != silo.Identity
            || entered.Heartbeat != silo.Heartbeat)
        {
            return false;
        }
        DeclaredDead.Add(silo.Identity);
        return _silos.Remove(silo.Number);
    }

    /// <summary>The silos that others have removed, also those that a restore has brought back.</summary>
    public HashSet<Guid> DeclaredDead { get; } = [];

    private void Insert(in LogRow row)
    {
        var kept = row with { Body = row.Body.ToArray() };
        _rows.Add(kept);
        Appended?.Invoke(kept);
    }
}
