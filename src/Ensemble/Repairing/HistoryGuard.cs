using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Storage;

namespace Coordination.Ensemble.Repairing;

/// <summary>Checks the messages for Raft, which assumes that no disk ever forgets. An older copy of a folder has. This finds out
/// which side that is, so that the other one neither stops nor loses its data.</summary>
internal sealed class HistoryGuard(RaftDriver raft, PeerReports reports, RepairRules rules)
{
    /// <summary>Why this member stays out of its ensemble although its folder is intact; null if it does not.</summary>
    public string? Contradiction { get; private set; }

    /// <summary>Whether this folder has turned out to be an older copy.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Makes the member ignore Raft and keep its files, until its process ends.</summary>
    public void Stop(string reason) => Contradiction ??= reason;

    /// <param name="other">The server with the other history.</param>
    public void StopForFork(string other) => Stop(
        $"{other} lacks writes that this server has committed up to zxid 0x{raft.Log.Committed.LastZxid:x}, so a server has "
        + "started from an older copy of its folder. This folder is unchanged. Save what you need from it, empty it, and run "
        + $"'coordination ensemble replace {raft.Id.Server}'");

    /// <exception cref="LogCorruptException">This folder is outdated.</exception>
    public void Check(ProbeResponse response)
    {
        // A probe to an unknown folder is answered to its sender, so the mark is that of this folder.
        if (Contradiction is null && response.To == raft.Id && response.Report.Witnessed is { } mark
            && rules.IsOutdated(new LogMark(raft.Node.Term, raft.Node.Last.Index), mark))
        {
            throw Outdated(response.From, mark);
        }
    }

    /// <summary>Whether Raft may receive a message.</summary>
    /// <exception cref="LogCorruptException">This folder is outdated.</exception>
    public bool Admits(Message message)
    {
        // The sender may know that this folder is outdated. Its messages would change the term and the log, which show that.
        if (Contradiction is not null || reports.IsUnanswered(message.From.Server)
            || (reports.AwaitsVoters && rules.AwaitsReportsAtStart))
        {
            return false;
        }
        var node = raft.Node;
        if (message.To != raft.Id || message.Term < node.Term)
            return true;
        switch (message)
        {
            // Raft denies a candidate that lacks rows of this member, and learns from it that this member is needed.
            case VoteRequest request when !MarkOf(request.Last).IsBefore(MarkOf(node.Last)):
                return rules.CanWin(MarkOf(request.Last), reports.Committed);
            // A heartbeat commits only what this member has confirmed, so this folder has lost those rows.
            case HeartbeatRequest request when rules.IsOutdated(new(0, node.Last.Index), new(0, request.Commit)):
                // A heartbeat cannot show whether the leader has another history. Its next report does.
                if (raft.IsConnected(message.From))
                    return false;
                throw Outdated(message.From, new LogMark(message.Term, request.Commit));
            case AppendRequest request when Contradicts(request):
                return StayOut(message.From);
            // The sender has committed rows that this leader lacks. The next rows make it stay out.
            case AppendResponse { Conflict: null } response when message.Term == node.Term && response.Index > node.Last.Index:
                return !rules.StaysOutOfOtherHistory;
            default:
                return true;
        }
    }

    /// <summary>Whether Raft may receive a checkpoint that ends with a row.</summary>
    public bool Admits(Header header, EntryId last) =>
        Contradiction is null && (header.Term < raft.Node.Term || !Contradicts(last) || StayOut(header.From));

    private static LogMark MarkOf(EntryId id) => new(id.Term, id.Index);

    // Only rows count, whose checksums are verified. The term of the previous row can come from a damaged file of the leader.
    private bool Contradicts(AppendRequest request)
    {
        var committed = raft.Node.Committed;
        return request.Entries.Count > 0 && request.Previous.Index <= committed.Index
            && (request.Previous.Index == committed.Index
                ? request.Previous.Checksum != committed.Checksum
                : request.Entries.Any(entry => Contradicts(entry.Id)));
    }

    // A leader of this or a later term has all committed rows, and terms never decrease within a log.
    private bool Contradicts(EntryId row) => raft.Node.Committed is var committed && row.Index <= committed.Index
        && (row.Term > committed.Term || (row.Index == committed.Index && row.Checksum != committed.Checksum));

    private bool StayOut(MemberId leader)
    {
        if (!rules.StaysOutOfOtherHistory)
            return true;
        StopForFork($"the leader, server {leader.Server},");
        return false;
    }

    private LogCorruptException Outdated(MemberId witness, LogMark mark)
    {
        IsOutdated = true;
        return new LogCorruptException(
            $"the data folder is an older copy, or has lost the end of its log: it ends with row {raft.Node.Last.Index} in epoch "
            + $"{raft.Node.Term}, but server {witness.Server} has seen it with row {mark.Index} in epoch {mark.Term}");
    }
}
