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

    /// <summary>Whether a connection to the member exists, which <see cref="Disconnect"/> would close.</summary>
    bool IsConnected(MemberId peer) => false;

    /// <summary>Begins to close the connections to a member, if there are any. Either side can open another.</summary>
    void Disconnect(MemberId peer)
    {
    }
}
