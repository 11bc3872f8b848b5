using Coordination.Simulation.Tests.Raft.Mutating;
using Coordination.Simulation.Tests.Raft.Simulating;

namespace Coordination.Simulation.Tests.Raft;

/// <summary>Verifies that the simulation detects broken rules.</summary>
public sealed class MutationTests(ITestOutputHelper output)
{
    private const int MaxSeeds = 2_000;

    /// <remarks>An entry that is committed too early is missing at a leader that was elected before, as its reads reveal.</remarks>
    [Theory]
    [InlineData(typeof(EarlyConfirmation), "leader completeness")]
    [InlineData(typeof(EarlyVote), "election safety")]
    [InlineData(typeof(EarlyCandidate), "election safety")]
    [InlineData(typeof(ForgottenVote), "election safety")]
    [InlineData(typeof(EmptyFolderVotes), "leader completeness")]
    [InlineData(typeof(SeveralVotes), "election safety")]
    [InlineData(typeof(OutdatedLeader), "leader completeness")]
    [InlineData(typeof(CommitOfEarlierTerm), "stale read")]
    [InlineData(typeof(ConcurrentMembershipChanges), "leader completeness")]
    [InlineData(typeof(EarlyReadIndex), "stale read")]
    [InlineData(typeof(StaleReadIndex), "stale read")]
    [InlineData(typeof(CommitByAnyPair), "leader completeness")]
    [InlineData(typeof(CommitBeforeOwnFlush), "leader completeness")]
    [InlineData(typeof(CommitBeforeLeadersFlush), "leader completeness")]
    [InlineData(typeof(ReadWithoutReports), "stale read")]
    [InlineData(typeof(ReadBeforeCommit), "early read")]
    [InlineData(typeof(FollowerCommitsMembers), "membership")]
    [InlineData(typeof(UnlimitedProposals), "uncommitted entries")]
    [InlineData(typeof(UnlimitedWindow), "unflushed entries")]
    public void Broken_rule_is_detected(Type mutation, string finding) => output.WriteLine(
        Seeds.Find(finding, MaxSeeds, seed => SimulationRun.Play(seed, (Mutation)Activator.CreateInstance(mutation)!)));
}
