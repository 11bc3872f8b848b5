using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Engine;
using Coordination.Ensemble.Messages;
using Coordination.Storage;

namespace Coordination.Ensemble.Members;

// The member's side of ILeaderLink.
internal sealed partial class Member
{
    private bool _hasSilo;
    // What the silo knew after its last poll; null if it has not polled.
    private (LogTail Applied, long Commit, LeaderRoute? Route)? _polled;
    private bool _isRowWaiting;

    /// <summary>Whether the silo learns of new rows by polling.</summary>
    public bool IsPolled => _polled is not null;

    /// <summary>Whether the silo has to poll again.</summary>
    public bool HasNews => _polled is var (_, commit, route)
        && (commit != CommitIndex || route != Route || _leader is { Writer.HasRequests: true } || (_isRowWaiting && CanTakeRow));

    private LeaderRoute? Route => _raft.Route;

    // While the disk is busy, a row would only wait for it, and each row costs all servers CPU time. But if the others have
    // committed everything without this disk, they need not wait for it.
    private bool CanTakeRow => _raft.IsDiskIdle || Log.Committed == Log.Tail;

    private bool IsSiloReady => _hasSilo && (_polled is not var (applied, _, _)
        || Zxid.EpochOf(applied.LastZxid) == Node.Term || _raft.Options.StoreRules.IsSiloCurrent(CommitIndex - applied.Position));

    /// <inheritdoc cref="ILeaderLink.Attach"/>
    public void AttachSilo() => _hasSilo = true;

    /// <inheritdoc cref="ILeaderLink.Detach"/>
    public void DetachSilo()
    {
        (_hasSilo, _polled) = (false, null);
        ProcessPending();
    }

    /// <inheritdoc cref="ILeaderLink.Poll"/>
    /// <returns>No rows, without reaching the tail, if the caller has to read them from the disk.</returns>
    public PollResult Poll(LogTail applied)
    {
        (_polled, _isRowWaiting) = ((applied, CommitIndex, Route), false);
        var rows = Log.TryReadRecent(applied, CommitIndex);
        return new PollResult(
            new LogRange(rows ?? [], ReachesTail: rows is not null), Route,
            _leader is null ? null : new LeaderNews(_leader.Term, Log.Tail, _leader.Writer.TakeRequests()), _raft.IsInTransit);
    }

    /// <inheritdoc cref="IRequestLink.Forward"/>
    public void Forward(long term, byte[] requests)
    {
        if (term != Node.Term || Node.Leader == MemberId.None)
            return;
        _raft.Send(new ForwardRequest(new Header(Id, Node.Leader, term), requests));
        ProcessPending();
    }

    /// <inheritdoc cref="ILeaderLink.ReadNextNumbers"/>
    public Dictionary<Guid, long> ReadNextNumbers() => _leader?.Writer.ReadNextNumbers() ?? [];

    /// <inheritdoc cref="ILeaderLink.IsRowDue"/>
    public bool IsRowDue() => !(_isRowWaiting = !CanTakeRow);

    /// <inheritdoc cref="IAppendLink.TryAppend"/>
    public bool TryAppend(LogRow row, LogTail previous)
    {
        bool isAccepted = _leader?.Writer.TryAppend(row, previous) ?? false;
        ProcessPending();
        return isAccepted;
    }
}
