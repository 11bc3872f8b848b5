using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Forwarding;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>Checks the committed log and the outcomes of writes against a <see cref="Model"/>. It ignores the decisions in the
/// rows, and recognizes a write by its xid.</summary>
internal sealed class Ledger
{
    private readonly Dictionary<UInt128, (LogRow Row, UInt128 Previous)> _written = [];
    private readonly List<SimulatedWrite> _writes = [];
    private readonly Dictionary<long, Model> _byZxid = [];
    private Model _latest = Model.Empty;
    private long _zxid;
    private long _counter;

    /// <summary>The committed log.</summary>
    public List<LogRow> Rows { get; } = [];

    public int Completed { get; private set; }

    public int NextXid => _writes.Count + 1;

    /// <summary>Whether any silo is above its memory limit. While it leads, that limit applies to all clients.</summary>
    public bool IsMemoryShort { get; set; }

    public static bool RaisesLevel(LogRow row)
    {
        for (var entries = new BatchReader(row.Body); entries.TryRead(out var entry);)
        {
            if (entry.Change.Kind == EntryKind.FormatLevel)
                return true;
        }
        return false;
    }

    public void Submitted(SimulatedWrite write) => _writes.Add(write);

    /// <summary>Records rows that may be committed later, when all disks may have trimmed them.</summary>
    public void Written(LogTail previous, IEnumerable<LogRow> rows)
    {
        foreach (var row in rows)
            (_written[row.Checksum], previous) = ((row, previous.Checksum), row.AsTail());
    }

    /// <summary>Records the rows that copies of another ensemble's folders can contain.</summary>
    public void Inherit(Ledger original)
    {
        foreach (var (checksum, row) in original._written)
            _written[checksum] = row;
    }

    public void Committed(LogTail tail)
    {
        var rows = new Stack<LogRow>();
        for (var checksum = tail.Checksum; Rows.Count + rows.Count < tail.Position; checksum = _written[checksum].Previous)
            rows.Push(_written[checksum].Row);
        foreach (var row in rows)
        {
            Rows.Add(row);
            for (var entries = new BatchReader(row.Body); entries.TryRead(out var entry);)
                Apply(entry);
        }
    }

    public void Complete(SimulatedWrite write, in WriteOutcome outcome)
    {
        var client = write.Client;
        Check(client.Open.TryDequeue(out var first) && first == write, $"order: {write} is completed out of turn");
        if (outcome.Error == ErrorCode.ConnectionLoss)
            return;
        Check(outcome.Zxid >= client.LastSeen, $"order: {write} has the zxid 0x{outcome.Zxid:x} after 0x{client.LastSeen:x}");
        client.LastSeen = outcome.Zxid;
        write.IsRejected = outcome.Error != ErrorCode.Ok || outcome.IsRepeat;
        Check(write.Zxid == (write.IsRejected ? 0 : outcome.Zxid), $"outcome: {write} ends with {outcome.Error}, unlike the log");
        var verdict = new Verdict(outcome.Error, outcome.FailedOperation, outcome.IsRepeat);
        Check(
            _byZxid.TryGetValue(outcome.Zxid, out var then) && (!write.IsRejected
                || verdict == then.Execute(write, write.Settings.HasRoomToGrow, zxid: 0).Verdict
                || (IsMemoryShort && verdict == then.Execute(write, hasRoom: false, zxid: 0).Verdict)),
            $"outcome: {write} ends with {verdict} without a cause");
        Check(outcome.FirstNumber == write.FirstNumber, $"outcome: {write} has the number {outcome.FirstNumber}");
        Completed++;
    }

    private static void Check(bool condition, FormattableString failure)
    {
        if (!condition)
            throw new SimulationFailure(FormattableString.Invariant(failure));
    }

    private void Apply(in LogEntry entry)
    {
        Check(entry.Header.Zxid > _zxid, $"invalid entry: the zxid 0x{entry.Header.Zxid:x} follows 0x{_zxid:x}");
        _zxid = entry.Header.Zxid;
        if (entry.Header.Cxid > 0)
            Apply(_writes[entry.Header.Cxid - 1], entry.Change);
        _byZxid[_zxid] = _latest;
    }

    private void Apply(SimulatedWrite write, in Change change)
    {
        var client = write.Client;
        Check(write.Zxid == 0, $"twice: {write} is applied again");
        Check(!write.IsRejected, $"outcome: {write} is applied after its rejection");
        Check(write.Cxid > client.LastApplied, $"order: {write} is applied after write {client.LastApplied}");
        // Nothing but the end of its connection can reject the taking of a number. Only a write without a session may be dropped
        // after a connection loss.
        Check(write.PreviousTake is not { Zxid: 0, Caller.SessionId: not 0 }, $"order: {write} overtakes {write.PreviousTake}");
        var (next, verdict) = _latest.Execute(write, write.Settings.HasRoomToGrow, _zxid);
        Check(!verdict.IsRepeat, $"twice: {write} is applied, although it repeats a numbered write");
        Check(verdict.Error == ErrorCode.Ok, $"invalid entry: {write} should fail with {verdict.Error}");
        (_latest, write.Zxid, client.LastApplied) = (next, _zxid, write.Cxid!.Value);
        if (write.Operation is TakeNumbersOperation)
        {
            write.FirstNumber = _counter++;
            Check(change.LongNumber == _counter, $"invalid entry: {write} sets the counter to {change.LongNumber}");
        }
        else if (write.Operation is SetDataOperation set)
        {
            Check(change.Number == next.Find(set.Path)!.Version, $"invalid entry: version of {write}");
        }
    }
}

/// <summary>A connection, whose writes must take effect in their order.</summary>
internal sealed class SimulatedConnection
{
    public Caller Caller { get; set; } = Caller.Service;

    public SimulatedSession? Session { get; set; }

    public bool IsClosed { get; set; }

    public Queue<SimulatedWrite> Open { get; } = [];

    /// <summary>The numbered writes of earlier connections that it sends first.</summary>
    public List<SimulatedWrite> Repeats { get; } = [];

    public SimulatedWrite? LastTake { get; set; }

    public long LastSeen { get; set; }

    public int LastApplied { get; set; }
}

internal sealed class SimulatedWrite(
    SimulatedConnection client, WriteOperation operation, int xid, Action<SimulatedWrite, WriteOutcome> end)
    : WriteRequest(client.Caller, operation, xid)
{
    public SimulatedConnection Client => client;

    /// <summary>The last earlier write of the connection that takes a number.</summary>
    public SimulatedWrite? PreviousTake { get; } = client.LastTake;

    /// <summary>Those of its silo.</summary>
    public WriteSettings Settings { get; init; }

    public override bool IsWithdrawn => client.IsClosed && Operation is AttachSessionOperation;

    /// <summary>The zxid of its entry; 0 if the log has none.</summary>
    public long Zxid { get; set; }

    public long FirstNumber { get; set; }

    /// <summary>Whether it has ended without an entry: with an error, or as a repeat.</summary>
    public bool IsRejected { get; set; }

    public override void Complete(in WriteOutcome outcome) => end(this, outcome);

    public override string ToString() => $"write {Cxid} ({Operation.GetType().Name})";
}
