using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Health;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>Carries out the output of the consensus core, and provides what all parts of a member share.</summary>
internal sealed class RaftDriver
{
    // A stalled disk must not fill the memory.
    private const int MaxWaitingWrites = 10_000;

    private readonly IPeers _peers;
    private readonly WriteQueue _writes;
    private readonly PreferredLeader _preference;
    private readonly FullLeader _fullLeader;
    // For each server, how often a connection to it was opened or lost.
    private readonly Dictionary<int, long> _connectionChanges = [];
    private long _number;
    private long _lastLeaderContact;
    private long _lastTransit = long.MinValue / 2;
    private long _nextTransitResponse;
    // RequestTime, in the fractions of a tick by which it advances during a transit.
    private long _requestTime;
    private ReceivedCheckpoint? _received;
    // The last response to rows since the last heartbeat.
    private AppendResponse? _confirmed;

    public RaftDriver(StoredMember stored, MemberOptions options, IMemberDisk disk, IPeers peers, long now)
    {
        Options = options;
        Now = _lastLeaderContact = now;
        _peers = peers;
        _number = (options.Seed & (long.MaxValue / 2)) + 1;
        Log = new MemberLog(stored, disk, options.Time, options.MaxCachedBytes);
        Flushes = new FlushTimer(options);
        _writes = new WriteQueue(disk, Log, stored.State, Flushes);
        var raft = new RaftOptions
        {
            Seed = options.Seed.GetHashCode(),
            ElectionTimeout = options.ElectionTimeout,
            DiskTimeout = options.DiskTimeoutTicks,
            HeartbeatInterval = options.HeartbeatInterval,
            ReportsFlushes = true,
            Rules = options.Rules,
        };
        var (term, vote, commit, ensemble) = stored.State;
        var state = new PersistentState(Math.Max(term, Log.Last.Term), vote, commit, ensemble?.Membership ?? Membership.Empty);
        Node = new RaftNode(stored.Id, raft, state, Log);
        Health = new MemberHealth(this, disk);
        Statistics = new MemberStatistics(this);
        _preference = new PreferredLeader(this);
        _fullLeader = new FullLeader(this, disk);
    }

    public MemberOptions Options { get; }

    public RaftNode Node { get; }

    public MemberLog Log { get; }

    public FlushTimer Flushes { get; }

    public MemberHealth Health { get; }

    public MemberStatistics Statistics { get; }

    public MemberId Id => Node.Id;

    /// <summary>The number of ticks since the start.</summary>
    public long Now { get; private set; }

    /// <summary>Whether rows or requests are on a slow way from or to this member.</summary>
    public bool IsInTransit => Now - _lastTransit <= Options.ContactTimeout;

    /// <summary>The ticks for the timeouts and repetitions of requests. See <see cref="PollResult.TransitSlowdown"/>.</summary>
    public long RequestTime => _requestTime / PollResult.TransitSlowdown;

    /// <summary>Messages of this member to itself.</summary>
    public Queue<Message> Inbox { get; } = [];

    /// <summary>The answers to read-index requests that were not processed yet.</summary>
    public Queue<ReadIndex> Reads { get; } = [];

    public long TimeWithoutLeader => Now - _lastLeaderContact;

    /// <summary>The leader, if this member has recent contact to it. A learner never forgets a leader by itself.</summary>
    public MemberId Leader => TimeWithoutLeader <= Options.ContactTimeout ? Node.Leader : MemberId.None;

    /// <summary>The way to the <see cref="Leader"/>; null if there is none. Requests are repeated at once when it changes. Their
    /// timer is too slow for that: a server that catches up is in transit, and its lease would end before a lost heartbeat is
    /// repeated.</summary>
    public LeaderRoute? Route =>
        Leader == MemberId.None ? null : new LeaderRoute(Node.Term, _connectionChanges.GetValueOrDefault(Leader.Server));

    /// <summary>The ticks that an election can take.</summary>
    public int LeaderTimeout => Options.LeaderTimeout + Node.DiskAllowance;

    /// <summary>The ticks that a request can take: an election, the first row of the term, and its own row.</summary>
    public int RequestTimeout => Options.RequestTimeout + (2 * Node.DiskAllowance);

    /// <summary>Whether there has been no leader for longer than an election takes.</summary>
    public bool IsLeaderless => TimeWithoutLeader > LeaderTimeout;

    /// <summary>Whether this server has had no leader for several elections, so that its clients should try another.</summary>
    public bool HasLostMajority => TimeWithoutLeader > RequestTimeout;

    /// <inheritdoc cref="StoreRules.FindCommitIndex"/>
    public long CommitIndex => Options.StoreRules.FindCommitIndex(Node.CommitIndex, Log.Tail.Position);

    public bool IsDiskIdle => _writes.IsIdle;

    /// <summary>The header of a request to the leader of any term.</summary>
    public Header ToLeader => To(Node.Leader);

    public Header To(MemberId member) => new(Id, member, 0);

    /// <summary>Returns a number for a request. The member has never used it, not even before a restart.</summary>
    public long NextNumber() => _number++;

    /// <inheritdoc cref="IPeers.IsConnected"/>
    public bool IsConnected(MemberId peer) => _peers.IsConnected(peer);

    public void ReportConnectionChange(MemberId peer) =>
        _connectionChanges[peer.Server] = _connectionChanges.GetValueOrDefault(peer.Server) + 1;

    public void Send(Message message)
    {
        if (message.To == Id)
            Inbox.Enqueue(message);
        else
            _peers.Send(message);
    }

    public void SendProbe(MemberId member, long number) => Send(new Probe(To(member), number) { Committed = Node.Committed });

    public void Tick()
    {
        Now++;
        _requestTime += IsInTransit ? 1 : PollResult.TransitSlowdown;
        Node.ReportFlushTime((int)(Flushes.Expected / Options.TickLength));
        Node.Tick();
        Drain();
        Health.Tick();
        _preference.Tick();
        _fullLeader.Tick();
        if (Now % Options.LeaderTimeout == 0)
            StoreCommit();
    }

    public void Receive(Message message)
    {
        if (message is TransitNotice notice)
        {
            Receive(notice);
            return;
        }
        if (Health.TryReceive(message) || _writes.Count >= MaxWaitingWrites)
            return;
        if (message is HeartbeatRequest)
            _confirmed = null;
        Node.Receive(message);
        if (message is AppendRequest or HeartbeatRequest or CheckpointRequest && message.From == Node.Leader)
            _lastLeaderContact = Now;
        Drain();
    }

    /// <returns>Whether the checkpoint is going to be installed.</returns>
    public bool Receive(Header header, ReceivedCheckpoint checkpoint)
    {
        _received = checkpoint;
        Receive(new CheckpointRequest(header, new Checkpoint(RowEntry.IdOf(checkpoint.Tail), checkpoint.Ensemble.Membership)));
        bool isTaken = _received is null;
        _received = null;
        return isTaken;
    }

    public ProposalResult Propose(EntryId previous, Entry entry)
    {
        var result = Node.Propose(previous, entry);
        Drain();
        return result;
    }

    public void CompleteWrite()
    {
        Complete(_writes.Complete());
        Drain();
    }

    /// <inheritdoc cref="WriteQueue.StoreCommit" path="/summary"/>
    public void StoreCommit() => _writes.StoreCommit(Node.DurableCommitIndex);

    /// <summary>Carries out what the core has decided. It must follow each call of the core, before the log is read.</summary>
    public void Drain()
    {
        do
        {
            var output = Node.TakeOutput();
            foreach (var message in output.Messages)
                Send(message);
            foreach (var read in output.Reads)
                Reads.Enqueue(read);
            if (output.Write is { } write)
                Add(write);
        }
        while (Complete(_writes.Start()));
        if (Node.Role == NodeRole.Leader)
            _lastLeaderContact = Now;
        Statistics.Update();
        Log.Evict(Options.StoreRules.FindLastEvictable(Node.DurableCommitIndex, Log.Committed.Position));
    }

    private void Receive(TransitNotice notice)
    {
        _lastTransit = Now;
        if (notice.Kind == TransitKind.Outgoing)
            return;
        Node.ReportContact(notice.Header, isAppend: notice.Kind == TransitKind.Rows);
        if (notice.Kind == TransitKind.Rows && notice.Term == Node.Term && notice.From == Node.Leader)
            RespondToTransit();
        Drain();
    }

    // The leader's heartbeats can wait behind its rows, in a router. It would resign without responses. This one confirms no read.
    private void RespondToTransit()
    {
        _lastLeaderContact = Now;
        if (Now < _nextTransitResponse)
            return;
        _nextTransitResponse = Now + Options.HeartbeatInterval;
        Send(new HeartbeatResponse(new Header(Id, Node.Leader, Node.Term), 0));
    }

    private void Add(DiskWrite write)
    {
        var checkpoint = write.Checkpoint is null ? null : _received;
        if (checkpoint is not null)
        {
            Log.Install(checkpoint);
            _received = null;
        }
        Log.Apply(write);
        _writes.Add(write, checkpoint);
    }

    private bool Complete(IReadOnlyList<DiskWrite> writes)
    {
        foreach (var write in writes)
        {
            foreach (var message in write.Messages)
            {
                // The notice of a commit would be answered with the same response as its rows.
                if (!message.Equals(_confirmed))
                    Send(message);
                _confirmed = message as AppendResponse ?? _confirmed;
            }
            Node.CompleteWrite(write);
        }
        return writes.Count > 0;
    }
}
