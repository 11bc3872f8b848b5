using Coordination.Storage;

namespace Coordination.Server.Terms;

/// <summary>Connects a <see cref="Forwarding.Forwarder"/> to the log grain for one term. The <see cref="TermDriver"/> commits and
/// applies the rows between its steps.</summary>
/// <param name="inbox">The requests of all silos, if this silo is the writer; otherwise null.</param>
internal sealed class TermLink(Guid id, RequestInbox? inbox, GrainCaller caller, TimeProvider time) : ILeaderLink
{
    // The forwarder sees no other term.
    private const long OnlyTerm = 1;

    /// <summary>The rows of the writer that are not committed. They follow the applied rows.</summary>
    public List<LogRow> Rows { get; } = [];

    /// <remarks>The driver ends the term instead, which decides all requests.</remarks>
    public TimeSpan RequestTimeout => TimeSpan.MaxValue;

    /// <summary>Null unless this silo is the writer.</summary>
    public TermPacing? Pacing { get; } = inbox is null ? null : new TermPacing(inbox, time);

    public bool IsWriter => inbox is not null;

    public Guid? RowMark => id;

    public void Attach(Action wake)
    {
    }

    public void Detach()
    {
    }

    public PollResult Poll(LogTail applied) => new(
        new LogRange([], ReachesTail: true), new LeaderRoute(OnlyTerm, Connection: 0),
        Pacing is null ? null : new LeaderNews(OnlyTerm, applied, Pacing.TakeIfDue()));

    public void Forward(long term, byte[] requests)
    {
        if (inbox is null)
            caller.Send(id, requests);
        else
            inbox.Add(requests);
    }

    /// <summary>Asks another silo whether it still writes the term.</summary>
    public void Probe() => caller.Send(id, []);

    public Dictionary<Guid, long> ReadNextNumbers() => [];

    // The database is free whenever the forwarder runs.
    public bool IsRowDue() => true;

    public bool TryAppend(LogRow row, LogTail previous)
    {
        Rows.Add(row);
        return true;
    }
}
