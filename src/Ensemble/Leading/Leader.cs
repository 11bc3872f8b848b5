using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Turns;
using Coordination.Protocol;

namespace Coordination.Ensemble.Leading;

/// <summary>What a member does for the others during one term as the leader, apart from Raft.</summary>
internal sealed class Leader
{
    private const int MaxPendingCommands = 1000;

    private readonly RaftDriver _raft;
    private readonly TurnQueue _turns;
    private readonly SiloRegistry _silos;
    private readonly ServerChanges _servers;
    private readonly List<ExecutedCommand> _executed = [];

    public Leader(RaftDriver raft, PeerScreen screen)
    {
        _raft = raft;
        Term = raft.Node.Term;
        Contacts = new Contacts(raft);
        Writer = new ForwardedInbox(raft, Contacts);
        var state = new StateWriter(raft);
        _turns = new TurnQueue(raft);
        _silos = new SiloRegistry(state, Term);
        _servers = new ServerChanges(raft, state, Contacts, screen);
    }

    public long Term { get; }

    public Contacts Contacts { get; }

    public ForwardedInbox Writer { get; }

    public bool HasTurn => _turns.IsHeld;

    public void Tick()
    {
        Contacts.Tick();
        _servers.Tick();
        // Only an election starts a new epoch. Force one before the 32-bit counter of the zxid overflows.
        if ((uint)_raft.Log.Committed.LastZxid >= _raft.Options.MaxCounter && _raft.Node.Committed.Term == Term && !TryTransfer())
        {
            _raft.Node.StartElection();
            _raft.Drain();
        }
    }

    public void Receive(Message message)
    {
        switch (message)
        {
            case ForwardRequest request:
                Writer.Receive(request);
                break;
            case ProposalRequest proposal:
                _turns.Propose(proposal);
                break;
            case TurnRequest request:
                _turns.Request(request);
                break;
            case TurnRelease release:
                _turns.Release(release.From, release.Number);
                break;
            case ProbeResponse response:
                _servers.Admit(response);
                _servers.ResolveWildcard(response.Report);
                break;
            case CommandRequest request when _executed.Count < MaxPendingCommands:
                Execute(request);
                break;
        }
    }

    public void Disconnected(MemberId member)
    {
        _turns.Release(member, number: null);
        Writer.Disconnected(member);
        Contacts.Forget(member);
    }

    /// <summary>Reports that a majority has confirmed this leader after a command arrived.</summary>
    public void Confirm(long read) => _executed.Find(executed => executed.Read == read)?.IsConfirmed = true;

    /// <summary>Starts to transfer the leadership to the voter with the longest log.</summary>
    /// <returns>False if no other voter responds.</returns>
    public bool TryTransfer() => _servers.TryTransfer();

    public void Advance()
    {
        _turns.Advance();
        for (int i = 0; i < _executed.Count; i++)
        {
            var executed = _executed[i];
            if (!_raft.Options.StoreRules.CanRespond(executed.IsConfirmed) || _raft.Log.Committed.Position < executed.Position)
                continue;
            var request = executed.Request;
            var state = _raft.Log.CommittedState!;
            var result = new CommandResult(
                executed.Outcome.Error, executed.Outcome.Reason, _raft.Id.Server, _raft.Log.Committed.LastZxid, state,
                _silos.HeartbeatsOf(state), Contacts.Lags());
            _raft.Send(new CommandResponse(_raft.To(request.From), request.Number, result));
            _executed.RemoveAt(i--);
        }
    }

    private void Execute(CommandRequest request)
    {
        var command = request.Command;
        var outcome = command.Kind switch
        {
            CommandKind.Read => Outcome.Ok,
            CommandKind.Register when command.Entry is { } entry => _silos.Register(request.From, entry),
            CommandKind.Heartbeat => _silos.Heartbeat(request.From, command.Order),
            CommandKind.Leave => _silos.Remove(command.Order, heartbeat: null),
            CommandKind.DeclareDead => _silos.Remove(command.Order, command.Heartbeat),
            CommandKind.Add when command.Server is { } server => _servers.Add(server, command.Version),
            CommandKind.Remove => _servers.Remove(command.ServerId, command.Version),
            CommandKind.Replace => _servers.Replace(command.ServerId, command.Folder),
            CommandKind.Transfer => _servers.Transfer(command.ServerId),
            _ => new Outcome(ErrorCode.Unimplemented, "the leader has an earlier version, which does not know this command"),
        };
        // The outcome depends on the latest state, which may not be committed yet.
        var executed = new ExecutedCommand(request, outcome, _raft.NextNumber(), _raft.Log.LastChange);
        // Silos renew their leases with these two. They need no other rows, which can take longer than a lease on a narrow link.
        bool isWaiting = command.Kind is CommandKind.Heartbeat or CommandKind.Read
            ? _raft.Node.ConfirmLeadership(executed.Read)
            : _raft.Node.Role == NodeRole.Leader && _raft.Node.RequestReadIndex(executed.Read);
        if (isWaiting)
            _executed.Add(executed);
        _raft.Drain();
    }

    private sealed record ExecutedCommand(CommandRequest Request, Outcome Outcome, long Read, long Position)
    {
        public bool IsConfirmed { get; set; }
    }
}
