using Coordination.Consensus;
using Coordination.Consensus.Messages;

namespace Coordination.Simulation.Tests.Raft.Mutating;

/// <summary>Members confirm entries before they are on disk.</summary>
internal sealed class EarlyConfirmation : Mutation
{
    public override bool IsSentBeforeFlush(Message message) => message is AppendResponse;
}

/// <summary>Members answer vote requests before the vote is on disk.</summary>
internal sealed class EarlyVote : Mutation
{
    public override bool IsSentBeforeFlush(Message message) => message is VoteResponse;
}

/// <summary>Members start an election before their own vote is on disk.</summary>
internal sealed class EarlyCandidate : Mutation
{
    public override bool IsSentBeforeFlush(Message message) => message is VoteRequest;
}

/// <summary>The disk stores the term, but not the vote.</summary>
internal sealed class ForgottenVote : Mutation
{
    public override PersistentState StateOf(DiskWrite write) =>
        write.State with { Vote = MemberId.None };
}

/// <summary>A server with an empty folder votes and confirms entries in place of the member that it was.</summary>
internal sealed class EmptyFolderVotes : Mutation
{
    public override bool KeepsIdentity => true;
}
