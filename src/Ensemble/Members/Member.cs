using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Leading;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Turns;
using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>A server of an ensemble as a state machine, without sockets, files, clock or threads.</summary>
/// <remarks>Calls must not overlap. After an exception the member must stop.</remarks>
internal sealed partial class Member
{
    private readonly IMemberDisk _disk;
    private readonly IPeers _peers;
    private readonly List<LeaderRequest> _requests = [];
    private RaftDriver _raft;
    private Discovery _discovery;
    private QuickElection _election;
    private Leader? _leader;
    private PendingTurn? _turn;
    // What the folder contains when the first rows of a new ensemble are written. The member ignores everything until then.
    private StoredMember? _founding;

    public Member(StoredMember stored, MemberOptions options, IMemberDisk disk, IPeers peers, RepairOptions? repair = null)
    {
        _repair = repair ?? new RepairOptions();
        _disk = disk;
        _peers = peers;
        _raft = new RaftDriver(stored, options, disk, peers, now: 0);
        BeginReports();
        _election = new QuickElection(_raft);
    }

    public MemberId Id => _raft.Id;

    public RaftNode Node => _raft.Node;

    public MemberLog Log => _raft.Log;

    /// <inheritdoc cref="RaftDriver.Leader"/>
    public MemberId Leader => _raft.Leader;

    /// <summary>The last row that is committed and on this member's disk.</summary>
    public long DurableCommitIndex => Node.DurableCommitIndex;

    /// <summary>The last row that the silo may read. Those after <see cref="DurableCommitIndex"/> are in memory.</summary>
    public long CommitIndex => _raft.CommitIndex;

    /// <inheritdoc cref="RaftDriver.HasLostMajority"/>
    public bool HasLostMajority => _raft.HasLostMajority;

    /// <inheritdoc cref="Discovery.Obstacle"/>
    public string? Obstacle => Conflict ?? ExplainWaiting();

    /// <summary>Whether the silo must not serve: the ensemble has removed this folder, or there is a conflict.</summary>
    public bool IsRemoved => _discovery.IsRemoved || Conflict is not null;

    /// <summary>Whether another silo has responded that has data, or can import some.</summary>
    public bool HasFoundData => _reports.Latest.Any(static response => response.Report.Kind >= FolderKind.Standalone);

    /// <summary>How many ticks the clock may sleep through. With a leader, the timeouts of requests need no wake-up of their own,
    /// because they last several heartbeats.</summary>
    public int TicksUntilDue => Leader == MemberId.None || _leader is { HasTurn: true } ? 1 : Node.TicksUntilDue;

    // A folder with other data must neither vote nor be overwritten.
    private bool TakesPart => _founding is null && _discovery.Kind != FolderKind.Standalone;

    /// <summary>Whether this member leads, and another one responds to it.</summary>
    public bool IsInContactWith(MemberId member) => _leader?.Contacts.IsActive(member) ?? false;

    /// <summary>Whether this member leads, and another one responds to it but lacks more than the last rows.</summary>
    public bool IsCatchingUp(MemberId member) => IsInContactWith(member) && !_leader!.Contacts.HasCaughtUp(member);

    public void Tick()
    {
        if (_founding is not null)
            return;
        _raft.Tick();
        _election.Tick();
        _discovery.Tick();
        TickRepair();
        BootstrapIfDue();
        ProcessPending();
        _leader?.Tick();
        ProcessPending();
    }

    public void Receive(Message message)
    {
        Dispatch(message);
        ProcessPending();
    }

    /// <summary>Processes a checkpoint that was transferred completely.</summary>
    /// <returns>Whether it is going to be installed. Otherwise the caller deletes it.</returns>
    public bool Receive(Header header, ReceivedCheckpoint checkpoint)
    {
        bool isTaken = TakesPart && _guard.Admits(header, RowEntry.IdOf(checkpoint.Tail)) && _raft.Receive(header, checkpoint);
        ProcessPending();
        return isTaken;
    }

    /// <inheritdoc cref="RaftNode.ReportCheckpoint"/>
    public void ReportCheckpoint(MemberId member, bool isInstalled) => Node.ReportCheckpoint(member, isInstalled);

    /// <summary>Reports that the last connection to a member is closed.</summary>
    public void Disconnected(MemberId member)
    {
        _raft.ReportConnectionChange(member);
        _disconnecting.Remove(member);
        Node.ReportUnreachable(member);
        _leader?.Disconnected(member);
        _election.Disconnected(member);
        _reports.Disconnected(member);
        _repair.Digests.Forget(member.Server);
        ProcessPending();
    }

    /// <summary>Reports that the write of <see cref="IMemberDisk.BeginWrite"/> is on disk.</summary>
    public void CompleteWrite()
    {
        if (_founding is { } founded)
            BeginAsFounder(founded);
        else
            _raft.CompleteWrite();
        ProcessPending();
    }

    /// <inheritdoc cref="ILog.AppendAsync"/>
    public Task<bool> AppendAsync(RowEntry entry, LogTail expected) => Start(new PendingAppend(_raft, entry, expected));

    /// <inheritdoc cref="ILogSource.ReadTailAsync"/>
    public Task<LogTail> ReadTailAsync() => Start(new PendingRead(_raft));

    /// <exception cref="LogUnavailableException">There is no response. The command may be executed nevertheless.</exception>
    public Task<CommandResult> ExecuteAsync(Command command) => Start(new PendingCommand(_raft, command));

    /// <inheritdoc cref="PendingTurn"/>
    public Task<bool> TakeTurnAsync() => Start(_turn = new PendingTurn(_raft));

    public void ReleaseTurn()
    {
        _turn?.Release();
        ProcessPending();
    }

    /// <inheritdoc cref="RaftDriver.StoreCommit"/>
    public void StoreCommit() => _raft.StoreCommit();

    /// <summary>Prepares a shutdown: stores the commit position, and starts to transfer the leadership.</summary>
    /// <returns>Whether a transfer has started.</returns>
    public bool Resign()
    {
        bool isTransferring = _leader?.TryTransfer() ?? false;
        _raft.StoreCommit();
        ProcessPending();
        return isTransferring;
    }

    /// <summary>Ends all requests with an error.</summary>
    public void Stop(Exception reason)
    {
        foreach (var request in _requests)
            request.Fail(reason);
        _requests.Clear();
    }

    private Task<T> Start<T>(LeaderRequest<T> request)
    {
        _requests.Add(request);
        ProcessPending();
        return request.Result;
    }

    private void Dispatch(Message message)
    {
        if (_founding is not null || _disconnecting.Contains(message.From))
            return;
        switch (message)
        {
            case Probe probe:
                _reports.Receive(probe);
                Answer(probe.From, probe.Number, FindWitnessed(probe));
                break;
            case ProbeResponse response:
                ReceiveReport(response);
                break;
            case RepairRequest request:
                if (Log.CommittedState?.Contains(request.From) == true && !Damage.HasFlag(Damage.Checkpoint))
                    _raft.Send(new RepairResponse(_raft.To(request.From)));
                break;
            case TurnGrant grant when Find<PendingTurn>(grant.Number) is { } turn:
                turn.Position = grant.Position;
                break;
            case CommandResponse response when Find<PendingCommand>(response.Number) is { } command:
                command.Receive(response.Result);
                break;
            // A leader that ignores Raft must lose its quorum, so these do not count as contact.
            case ForwardRequest when _guard.Contradiction is not null:
                break;
            case ForwardRequest request:
                // The responses to heartbeats can wait behind many of these.
                Node.ReportContact(request.Header, isAppend: false);
                _leader?.Receive(request);
                break;
            case ProposalRequest or TurnRequest or TurnRelease or CommandRequest:
                _leader?.Receive(message);
                break;
            case VoteRequest request when _election.TryPreempt(request):
                break;
            case not (TurnGrant or CommandResponse) when TakesPart && _guard.Admits(message):
                _reports.Witness(message);
                _raft.Receive(message);
                _leader?.Contacts.Record(message);
                break;
        }
    }

    private T? Find<T>(long number)
        where T : LeaderRequest
    {
        foreach (var request in _requests)
        {
            if (request.Number == number)
                return request as T;
        }
        return null;
    }

    /// <summary>Delivers messages to this member and read-index results, then advances the waiting requests, until both queues are
    /// empty.</summary>
    private void ProcessPending()
    {
        do
        {
            UpdateLeader();
            if (_raft.Inbox.TryDequeue(out var message))
                Dispatch(message);
            while (_raft.Reads.TryDequeue(out var read))
            {
                if (Find<PendingRead>(read.Request) is { } pending)
                    pending.Index ??= read.Index;
                else
                    _leader?.Confirm(read.Request);
            }
            UpdateLeader();
            _leader?.Advance();
            _leader?.Writer.HandOverIfDue(IsSiloReady);
            _requests.RemoveAll(static request => request.Advance());
        }
        while (_raft.Inbox.Count > 0 || _raft.Reads.Count > 0);
        UpdateLeader();
    }

    private void UpdateLeader()
    {
        if (Node.Role != NodeRole.Leader)
        {
            (_leader, _replacements) = (null, null);
        }
        else if (_leader?.Term != Node.Term)
        {
            _leader = new Leader(_raft, Screen);
            _replacements = new Replacements(_raft, _leader.Contacts, _reports, _repair.Rules);
        }
    }

    private void BootstrapIfDue()
    {
        if (_discovery.TryBootstrap() is not { } servers)
            return;
        var options = _raft.Options;
        var now = options.Time.GetUtcNow();
        int epoch = (int)Math.Max(Log.Last.Term, options.LastEpoch) + 1;
        var start = RowEntry.BeginEpoch(Log.Tail, epoch, now).Row;
        // The level is a row, and no property of an empty folder, so that a server which joins later gets the same level.
        var level = RowEntry.RaiseFormatLevel(start.AsTail(), _discovery.FindCommonFormatLevel(), now).Row;
        var id = new Guid([.. BitConverter.GetBytes(Id.Folder), .. BitConverter.GetBytes(options.Seed)]);
        var state = new EnsembleState(id, level.LastZxid + 1, servers, Registrations: 0, Silos: [])
        {
            Predecessors = _repair.Predecessors,
            Origin = options.Origin,
        };
        var members = RowEntry.ChangeState(level.AsTail(), state, changesMembers: true, now).Row;
        _founding = new StoredMember(Id, new StoredState(epoch, MemberId.None, members.Position, state), members.AsTail(), []);
        _disk.BeginWrite(new FolderWrite(null, Log.Tail, [start, level, members], _founding.State));
    }

    private void BeginAsFounder(StoredMember founded)
    {
        Stop(new LogUnavailableException("the ensemble is being founded"));
        _founding = null;
        _raft = new RaftDriver(founded, _raft.Options with { Seed = _raft.NextNumber() }, _disk, _peers, _raft.Now);
        BeginReports();
        _election = new QuickElection(_raft);
        Node.StartElection();
        _raft.Drain();
    }
}
