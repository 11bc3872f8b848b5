using Coordination.Consensus;
using Coordination.Ensemble.Rows;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>The flushed content of a data folder.</summary>
internal sealed class SimulatedDisk
{
    private readonly List<LogRow> _rows = [];
    private LogTail _trimmed;

    public StoredState State { get; private set; } = new(0, MemberId.None, 0, null);

    public LogTail Tail => _rows.Count > 0 ? _rows[^1].AsTail() : _trimmed;

    /// <summary>The last row that the silo's checkpoint contains.</summary>
    public long Checkpoint { get; set; }

    /// <summary>Adds a row of a standalone silo.</summary>
    public void AddStandalone(LogRow row)
    {
        _rows.Add(row);
        State = State with { Commit = row.Position };
    }

    /// <summary>Makes this the folder of a standalone silo, which continues with a row.</summary>
    public void LeaveEnsemble(LogRow row)
    {
        State = new StoredState(0, MemberId.None, 0, null);
        AddStandalone(row);
    }

    public SimulatedDisk Copy()
    {
        var copy = new SimulatedDisk { _trimmed = _trimmed, State = State, Checkpoint = Checkpoint };
        copy._rows.AddRange(_rows);
        return copy;
    }

    public StoredMember Load(MemberId id)
    {
        if (Checkpoint > Tail.Position)
            throw new SimulationFailure($"checkpoint: the log of {id} ends before its checkpoint");
        if (FindTail(State.Commit) is not { } committed)
            throw new SimulationFailure($"folder: {id} lacks its committed row {State.Commit}");
        return new StoredMember(id, State, committed, [.. _rows.Where(row => row.Position > State.Commit)]);
    }

    public void Write(FolderWrite write)
    {
        if (write.Checkpoint is { } checkpoint)
        {
            _rows.Clear();
            _trimmed = checkpoint.Tail;
        }
        if (write.Rows.Count > 0)
        {
            if (FindTail(write.Previous.Position)?.Checksum != write.Previous.Checksum || write.Previous.Position < State.Commit)
                throw new SimulationFailure(
                    $"folder: a write does not follow row {write.Previous.Position}, or replaces committed rows");
            _rows.RemoveAll(row => row.Position > write.Previous.Position);
            _rows.AddRange(write.Rows);
        }
        State = write.State ?? State;
    }

    public void Trim(long firstKept)
    {
        if (FindTail(firstKept - 1) is not { } last)
            return;
        _rows.RemoveAll(row => row.Position <= last.Position);
        _trimmed = last;
    }

    public LogTail? FindTail(long position) =>
        position == _trimmed.Position ? _trimmed
        : position > _trimmed.Position && position <= Tail.Position ? _rows[(int)(position - _trimmed.Position - 1)].AsTail()
        : null;

    public IReadOnlyList<LogRow> Read(LogTail after, long through) =>
        [.. _rows.Where(row => row.Position > after.Position && row.Position <= through).Take(3)];
}
