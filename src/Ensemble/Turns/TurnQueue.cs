using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Members;

namespace Coordination.Ensemble.Turns;

/// <summary>Lets busy silos append one after the other. Otherwise the leader's own silo would always be first.</summary>
/// <remarks>Turns affect only speed. The next one is granted as soon as a row is accepted, so that its holder can begin when that
/// row is committed. Silos take turns only below format level 6: with <c>--format-level 5</c>, and until the level of a stored
/// log is raised. A server of 0.8.0 sends these messages for the first rows of a new ensemble, too.</remarks>
internal sealed class TurnQueue(RaftDriver raft)
{
    private readonly List<TurnRequest> _waiting = [];
    private TurnRequest? _holder;
    private long _position;
    private long _end;
    // The row of another silo than the holder's. It is appended if the holder appends none.
    private ProposalRequest? _deferred;

    public bool IsHeld => _holder is not null;

    public void Request(TurnRequest request)
    {
        Release(request.From, number: null);
        if (raft.Node.Members.ContainsKey(request.From) || request.From == raft.Id)
            _waiting.Add(request);
    }

    /// <param name="member">The member that holds or waits for a turn.</param>
    /// <param name="number">The number of its request; null for any.</param>
    public void Release(MemberId member, long? number)
    {
        if (_holder is not null && Matches(_holder))
            _holder = null;
        _waiting.RemoveAll(Matches);

        bool Matches(TurnRequest request) => request.From == member && (number is null || request.Number == number);
    }

    public void Propose(ProposalRequest proposal)
    {
        if (_holder is null || _holder.From == proposal.From)
        {
            _holder = null;
            raft.Propose(proposal.Previous, proposal.Entry);
        }
        else if (proposal.Previous == raft.Node.Last)
        {
            _deferred = proposal;
        }
    }

    public void Advance()
    {
        // The time of a turn counts from the commit of the row before it.
        if (_holder is not null && raft.Node.Committed.Index < _position)
            _end = raft.Now + raft.Options.MaxTurn;
        if (_holder is not null && raft.Now <= _end)
            return;
        _holder = null;
        if (_deferred is { } deferred)
        {
            _deferred = null;
            raft.Propose(deferred.Previous, deferred.Entry);
        }
        if (_waiting.Count == 0)
            return;
        (_holder, _position, _end) = (_waiting[0], raft.Node.Last.Index, raft.Now + raft.Options.MaxTurn);
        _waiting.RemoveAt(0);
        raft.Send(new TurnGrant(raft.To(_holder.From), _holder.Number, _position));
    }
}
