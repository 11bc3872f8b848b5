using System.Text;
using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Engine;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>A history that a test writes by itself, valid or not.</summary>
/// <remarks>Each step takes ten milliseconds, and each entry has the next zxid.</remarks>
internal sealed class HandwrittenRun
{
    private const double StepMilliseconds = 10;

    private readonly List<LogEntry> _entries = [];
    private readonly List<ChangeResult> _results = [];
    private long _lastSession = 0x100;
    private int _epoch = 1;
    private double _now;

    public RunHistory History { get; init; } = new();

    /// <summary>The state after all entries so far.</summary>
    public CoordinationState State { get; private set; } = CoordinationState.Genesis();

    /// <summary>The results of the last entry's changes.</summary>
    public IReadOnlyList<ChangeResult> Results => _results;

    public long LastZxid => State.LastZxid;

    public double Step() => _now += StepMilliseconds;

    public void Wait(TimeSpan duration) => _now += duration.TotalMilliseconds;

    /// <summary>Opens a session and creates znodes with it.</summary>
    public HandwrittenClient Open(params string[] paths)
    {
        var session = new SessionHistory(++_lastSession, TimeSpan.FromSeconds(4));
        History.Add(session);
        Append(0, 0, batch => batch.WriteOpenSession(session.Id, new byte[16], 4000, Guid.Empty));
        var client = new HandwrittenClient(this, session);
        foreach (string path in paths)
            client.Do(new CreateRequest(path, "0"));
        return client;
    }

    /// <summary>Appends a log entry.</summary>
    /// <returns>The entry's zxid.</returns>
    public long Append(long session, int xid, Action<BatchWriter> write)
    {
        Step();
        long zxid = Math.Max(LastZxid, Zxid.FirstOf(_epoch)) + 1;
        using var batch = new BatchWriter();
        batch.BeginEntry(new EntryHeader(zxid, History.ToUnixTime(_now), session, xid));
        write(batch);
        batch.EndEntry(zxid);
        var reader = new BatchReader(batch.Body.ToArray());
        Assert.True(reader.TryRead(out var entry));
        _entries.Add(entry);
        State.Apply(entry with { Once = default }, _results);
        return zxid;
    }

    /// <summary>Appends an entry that closes a session.</summary>
    /// <param name="session">The session to close.</param>
    /// <param name="deleted">The znodes that the entry deletes.</param>
    public long AppendClosing(long session, params string[] deleted) => Append(0, 0, batch =>
    {
        var mark = batch.BeginCloseSession(session);
        foreach (string path in deleted)
            batch.WriteDelete(Encoding.UTF8.GetBytes(path));
        batch.EndList(mark, deleted.Length);
    });

    /// <summary>Removes an entry from the log, as if the database had lost it.</summary>
    public void RemoveEntry(long zxid) => _entries.RemoveAll(entry => entry.Header.Zxid == zxid);

    /// <summary>Replaces the database by one without the entries after a zxid. The next entry begins a new epoch.</summary>
    public void ReplaceDatabase(long keptThrough)
    {
        var lost = new CommittedLog([.. _entries]);
        History.Loss = new Loss(lost, keptThrough, Step());
        _entries.RemoveAll(entry => entry.Header.Zxid > keptThrough);
        var replay = new LogReplay(lost);
        replay.AdvanceTo(keptThrough);
        State = replay.State;
        _epoch++;
    }

    /// <summary>Returns the violations that the checker finds.</summary>
    public IReadOnlyList<Violation> Check()
    {
        History.Log = new CommittedLog(_entries);
        return HistoryChecker.Check(History);
    }

    public void AssertValid() => Assert.Empty(Check());

    public void AssertViolates<TPromise>()
        where TPromise : IPromise =>
        Assert.Contains(Check(), violation => violation.Promise == typeof(TPromise).Name);
}
