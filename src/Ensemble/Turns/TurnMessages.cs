using Coordination.Consensus.Messages;

namespace Coordination.Ensemble.Turns;

/// <summary>Asks the leader for the right to append the next row.</summary>
internal sealed record TurnRequest(Header Header, long Number) : Message(Header);

/// <param name="Position">The last row of the leader, which the next one must follow.</param>
internal sealed record TurnGrant(Header Header, long Number, long Position) : Message(Header);

/// <summary>Ends a turn, or the wait for it, without a row.</summary>
internal sealed record TurnRelease(Header Header, long Number) : Message(Header);
