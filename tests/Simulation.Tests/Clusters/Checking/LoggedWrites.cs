using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Simulation.Tests.Clusters.Scheduling;

namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>The clients' writes in the log.</summary>
/// <param name="simulator">The simulator.</param>
/// <param name="numbers">The numbers of numbered writes, by session and request.</param>
internal sealed class LoggedWrites(Simulator simulator, IReadOnlyDictionary<(long Session, int Cxid), long> numbers)
{
    private readonly Dictionary<(long Session, int Cxid), LoggedWrite> _byRequest = [];
    private readonly Dictionary<(long Session, long Number), LoggedWrite> _byNumber = [];
    private readonly Dictionary<long, int> _lastRequests = [];

    /// <summary>Adds a committed entry with its results.</summary>
    public void Add(in LogEntry entry, IReadOnlyList<ChangeResult> results)
    {
        var header = entry.Header;
        long given = entry.Once.Number;
        // The client's own number, in case the silo has changed it.
        long number = numbers.GetValueOrDefault((header.SessionId, header.Cxid), given);
        var write = new LoggedWrite(header.Zxid, header.Cxid, number, WriteText.Of(entry.Change, results));
        simulator.Check(
            _byRequest.TryAdd((header.SessionId, header.Cxid), write),
            () => $"a write is in the log twice: {(header.SessionId, header.Cxid)}");
        simulator.Check(
            header.Cxid < 0 || header.Cxid >= _lastRequests.GetValueOrDefault(header.SessionId),
            () => $"a write is in the log after a later one of its session: {(header.SessionId, header.Cxid)}");
        _lastRequests[header.SessionId] = Math.Max(header.Cxid, _lastRequests.GetValueOrDefault(header.SessionId));
        simulator.Check(
            number == 0 || _byNumber.TryAdd((header.SessionId, number), write),
            () => $"number {number} of session {header.SessionId:x} is in the log twice, again at 0x{header.Zxid:x}");
        simulator.Check(
            given == number,
            () => $"number {number} of session {header.SessionId:x} is in the log as {given}, at 0x{header.Zxid:x}");
    }

    /// <summary>Returns the committed write of a request, which may be one of several attempts; null if there is none.</summary>
    public LoggedWrite? OfRequest(long session, int cxid) => _byRequest.GetValueOrDefault((session, cxid));

    /// <summary>Returns the committed write with a number; null if there is none.</summary>
    public LoggedWrite? OfNumber(long session, long number) => _byNumber.GetValueOrDefault((session, number));

    /// <summary>Whether a write of the session with a higher number is committed up to a zxid.</summary>
    public bool HasOvertaken(long session, long number, long zxid) => _byNumber.Any(
        write => write.Key.Session == session && write.Key.Number > number && write.Value.Zxid <= zxid);
}
