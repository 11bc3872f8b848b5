using Coordination.Consensus.Messages;

namespace Coordination.Ensemble.Messages;

/// <summary>Carries write requests of a silo to the silo of the leader, in the term of the header.</summary>
internal sealed record ForwardRequest(Header Header, byte[] Requests) : Message(Header);
