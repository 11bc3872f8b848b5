using Coordination.Server.Forwarding;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>What a silo does in one term: it is the <see cref="WriterRole"/>, or has the <see cref="FollowerRole"/>.</summary>
/// <remarks>Both run a <see cref="Forwarder"/>, as the servers of an ensemble do. The role takes the forwarder's requests to the
/// sequencer, and passes the committed rows back to the forwarder.</remarks>
internal abstract class TermRole(Guid term) : IRequestLink
{
    /// <summary>The number of the term for the forwarder and the sequencer. They see no other term.</summary>
    public const long OnlyTerm = 1;

    public Guid Term => term;

    public abstract void Forward(long term, byte[] requests);

    /// <summary>Applies the rows that the role can get now.</summary>
    /// <param name="known">What the silo has learned about the end of the log since the last call.</param>
    public abstract void Advance(Forwarder forwarder, CatchUpRequest known);

    /// <summary>Returns the time until the next step.</summary>
    /// <param name="longest">That time for the forwarder alone.</param>
    public abstract TimeSpan FindWait(TimeSpan longest);

    /// <summary>Releases what the role holds. The silo takes no further step in this term.</summary>
    public abstract void Close();
}
