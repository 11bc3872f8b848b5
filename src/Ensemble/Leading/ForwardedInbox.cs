using Coordination.Consensus;
using Coordination.Engine.Log;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Storage;

namespace Coordination.Ensemble.Leading;

/// <summary>What the leader keeps for the single writer in its silo, which can start, end and start again within the term. It
/// hands the leadership over while there is no such writer.</summary>
internal sealed class ForwardedInbox(RaftDriver raft, Contacts contacts)
{
    private const int CostOfMessage = 64;

    private readonly Dictionary<MemberId, long> _bytes = [];
    private readonly HashSet<MemberId> _withSilo = [];
    private readonly Dictionary<Guid, long> _nextNumbers = [];
    private List<byte[]> _inbox = [];
    private long _waitingSince;
    private long _nextHandover;

    public bool HasRequests => _inbox.Count > 0;

    private StoreRules Rules => raft.Options.StoreRules;

    // Validating the largest request takes seconds, and would take as long on the next leader.
    private bool IsWriterStalled => HasRequests && raft.Now - _waitingSince > raft.Options.WriterTimeout;

    public void Receive(ForwardRequest request)
    {
        if (!Rules.IsForThisTerm(request.Term, raft.Node.Term) || !Rules.MayForward(raft.Log.LatestState!.Contains(request.From)))
            return;
        _withSilo.Add(request.From);
        long bytes = _bytes.GetValueOrDefault(request.From);
        if (!Rules.HasRoomForRequests(bytes))
            return;
        if (_inbox.Count == 0)
            _waitingSince = raft.Now;
        _bytes[request.From] = bytes + CostOfMessage + request.Requests.Length;
        _inbox.Add(request.Requests);
    }

    public IReadOnlyList<byte[]> TakeRequests()
    {
        if (_inbox.Count == 0)
            return [];
        _bytes.Clear();
        (var taken, _inbox) = (_inbox, []);
        return taken;
    }

    /// <inheritdoc cref="ILeaderLink.ReadNextNumbers"/>
    public Dictionary<Guid, long> ReadNextNumbers() => new(_nextNumbers);

    /// <inheritdoc cref="IAppendLink.TryAppend"/>
    public bool TryAppend(LogRow row, LogTail previous)
    {
        if (raft.Propose(RowEntry.IdOf(previous), new RowEntry(row)) != ProposalResult.Accepted)
            return false;
        var decisions = new DecisionReader(new BatchReader(row.Body).Decisions);
        while (decisions.TryReadRun(out var first, out long count))
            _nextNumbers[first.Silo] = first.Number + count;
        return true;
    }

    public void Disconnected(MemberId member) => _withSilo.Remove(member);

    /// <summary>Transfers the leadership to a voter whose silo runs, if the own silo cannot write. Loading a large tree takes many
    /// seconds, in which no client could write otherwise.</summary>
    public void HandOverIfDue(bool isSiloReady)
    {
        // The leader accepts no rows during a transfer. After one that fails, its own silo needs time to register.
        if (raft.Node.IsTransferring)
            _nextHandover = raft.Now + raft.LeaderTimeout;
        if (!Rules.HandsOver(isSiloReady, IsWriterStalled) || raft.Now < _nextHandover)
            return;
        var node = raft.Node;
        var candidates = node.Members
            .Where(each => _withSilo.Contains(each.Key) && node.Membership.IsVoter(each.Key) && contacts.HasCaughtUp(each.Key))
            .ToList();
        if (candidates.Count == 0)
            return;
        var target = candidates.MaxBy(static each => each.Value.Match).Key;
        // The next attempt goes to another voter, unless this one forwards again.
        _withSilo.Remove(target);
        node.TransferLeadership(target);
        raft.Drain();
    }
}
