using Coordination.Consensus;
using Coordination.Consensus.Messages;

namespace Coordination.Simulation.Tests.Raft.Mutating;

/// <summary>The rules that a test can break.</summary>
internal class Mutation
{
    /// <summary>No broken rule.</summary>
    public static Mutation None { get; } = new();

    public virtual SafetyRules Rules { get; } = new();

    /// <summary>Whether a server that lost its disk continues with its identity.</summary>
    public virtual bool KeepsIdentity => false;

    /// <summary>Whether a message that must wait for the disk is sent at once.</summary>
    public virtual bool IsSentBeforeFlush(Message message) => false;

    /// <summary>Returns the state that a write stores.</summary>
    public virtual PersistentState StateOf(DiskWrite write) => write.State;

    /// <summary>Returns the options with which a member runs.</summary>
    public virtual RaftOptions Change(RaftOptions options) => options;
}
