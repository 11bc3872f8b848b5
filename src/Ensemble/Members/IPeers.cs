using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Messages;

namespace Coordination.Ensemble.Members;

/// <summary>The network, as a member needs it.</summary>
internal interface IPeers
{
    /// <summary>Queues a message, which may get lost. For a <see cref="CheckpointRequest"/>, it starts a transfer and reports its
    /// end to the member. For a <see cref="RepairResponse"/>, it starts the transfer of only the checkpoint file.</summary>
    void Send(Message message);

    /// <summary>The version of the protocol that a member has announced; null if it is not known.</summary>
    int? VersionOf(MemberId peer) => null;

    /// <summary>Begins to close the connections to a member, if there are any. Either side can open another.</summary>
    void Disconnect(MemberId peer)
    {
    }
}
