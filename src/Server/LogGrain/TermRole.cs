using Coordination.Server.Forwarding;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>What a silo does in one term: it is the <see cref="WriterRole"/>, or has the <see cref="FollowerRole"/>.</summary>
/// <remarks>Both run a <see cref="Forwarder"/>, as the servers of an ensemble do. The role is the forwarder's link to the writer,
/// and commits or receives the rows between the forwarder's steps.</remarks>
internal abstract class TermRole(Guid term) : ILeaderLink
{
    /// <summary>The forwarder's number for the term. It sees no other term.</summary>
    protected const long OnlyTerm = 1;

    public Guid Term => term;

    /// <remarks>The silo ends the term instead, which decides all requests.</remarks>
    public TimeSpan RequestTimeout => TimeSpan.MaxValue;

    public Guid? RowMark => term;

    /// <summary>Applies the rows that the role can get now.</summary>
    /// <param name="known">What the silo has learned about the end of the log since the last call.</param>
    public abstract void Advance(Forwarder forwarder, CatchUpRequest known);

    /// <summary>Returns the time until the next step.</summary>
    /// <param name="longest">That time for the forwarder alone.</param>
    public abstract TimeSpan FindWait(TimeSpan longest);

    /// <summary>Called in each step that has decided no request of this silo.</summary>
    /// <param name="stall">For how long requests have waited.</param>
    public virtual void Stalled(TimeSpan stall)
    {
    }

    /// <summary>Releases what the role holds. The silo takes no further step in this term.</summary>
    public abstract void Close();

    public void Attach(Action wake)
    {
    }

    public void Detach()
    {
    }

    public PollResult Poll(LogTail applied) =>
        new(new LogRange([], ReachesTail: true), new LeaderRoute(OnlyTerm, Connection: 0), TakeRequests(applied));

    public abstract void Forward(long term, byte[] requests);

    public Dictionary<Guid, long> ReadNextNumbers() => [];

    // The database is free whenever the forwarder runs.
    public bool IsRowDue() => true;

    public abstract bool TryAppend(LogRow row, LogTail previous);

    /// <summary>Returns the requests of all silos that are due for validation; null unless this silo is the writer.</summary>
    protected abstract LeaderNews? TakeRequests(LogTail applied);
}
