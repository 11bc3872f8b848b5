using Coordination.Consensus;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;

namespace Coordination.Ensemble.Recovering;

/// <summary>The decisions of commands that read the folders of one ensemble. Tests replace one rule at a time.</summary>
internal class RecoveryRules
{
    /// <summary>Chooses the log for which all others would vote: by the term of the last row, then by the length. A longer log of
    /// an earlier term can end with rows that a later leader has replaced. Among equals, it is the first whole one.</summary>
    public virtual FolderLog Choose(IReadOnlyList<FolderLog> logs) =>
        logs.MaxBy(static log => (log.Last.Term, log.Last.Index, log.IsWhole))!;

    /// <summary>Counts the voters of the chosen log's latest list, committed or not, as an election does. Two copies of a folder
    /// are one voter. An observer, a learner or a replaced folder is none, because no commit has waited for it. Neither is a log
    /// that is not whole, which may have confirmed rows that it does not show.</summary>
    public virtual int CountVoters(FolderLog chosen, IReadOnlyList<FolderLog> logs) =>
        chosen.State?.Membership.Voters.Count(voter => logs.Any(log => log.IsWhole && log.Member == voter)) ?? 0;

    /// <summary>With a majority of its voters, the chosen log would win an election, and a leader has every committed
    /// row.</summary>
    public virtual bool ProvesNoLoss(FolderLog chosen, IReadOnlyList<FolderLog> logs) =>
        chosen is { IsWhole: true, State: { } state } && CountVoters(chosen, logs) >= state.Membership.Quorum;

    /// <summary>Sessions end if writes may be lost. The new epoch hides the loss from their clients, so one would continue to use a
    /// lock whose znode is lost, while the service gives that lock to another.</summary>
    public virtual bool KeepsSessions(bool provesNoLoss, bool isRequested) => provesNoLoss || isRequested;
}

/// <summary>The log in the folder of a member.</summary>
/// <param name="Last">Its last row that can be read.</param>
/// <param name="State">The state as of that row; null if the member has not received its data.</param>
internal sealed record FolderLog(MemberId Member, EntryId Last, EnsembleState? State)
{
    /// <summary>Whether it has all rows that its member has confirmed: the member is stopped, and the log is intact.</summary>
    public bool IsWhole { get; init; } = true;

    public static FolderLog Of(StoredMember stored) => new(
        stored.Id,
        RowEntry.IdOf(stored.Rows is [.., var last] ? last.AsTail() : stored.Committed),
        stored.Rows.Aggregate(stored.State.Ensemble, static (state, row) => new RowEntry(row).State ?? state));
}
