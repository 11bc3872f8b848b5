using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Rows;

namespace Coordination.Ensemble.Health;

/// <summary>The health of this member, and what the others have answered about theirs.</summary>
internal sealed class MemberHealth(RaftDriver raft, IMemberDisk disk)
{
    private readonly LagTimer _lag = new();
    private readonly Dictionary<int, (HealthResponse Response, long Time)> _responses = [];
    private long _leaderCommit;

    public RoundTrips RoundTrips { get; } = new(raft.Options.Time);

    public Func<DataState> ReadData { get; set; } = static () => DataState.Intact;

    public ServerHealth Own
    {
        get
        {
            bool isServing = raft.Options.IsServing();
            var data = ReadData();
            // A damaged leader hands over at once.
            bool canLead = isServing && raft.Node.Membership.IsVoter(raft.Id) && raft.Flushes.State != DiskState.Stalled
                && _lag.Ticks <= raft.LeaderTimeout && data != DataState.Damaged && !disk.IsFull;
            return new ServerHealth(
                raft.Node.DurableCommitIndex, isServing, canLead, raft.Flushes.State, raft.Flushes.Current, raft.Options.Priority,
                raft.Statistics.Elections.Count, data);
        }
    }

    /// <summary>The committed rows that are not on the disk of this member, as far as it knows.</summary>
    public long LagRows => Commit - raft.Node.DurableCommitIndex;

    /// <inheritdoc cref="LagTimer.Ticks"/>
    public long LagTicks => _lag.Ticks;

    private long Commit => Math.Max(_leaderCommit, raft.Node.Committed.Index);

    public void Tick() => _lag.Tick(Commit, raft.Node.DurableCommitIndex);

    /// <summary>Asks all other members.</summary>
    public void Ask()
    {
        RoundTrips.Interrupt();
        foreach (var member in raft.Node.Membership.All.Where(member => member != raft.Id))
            raft.Send(new HealthRequest(raft.To(member)));
    }

    public void MeasureRoundTrips()
    {
        foreach (var member in raft.Node.Membership.All.Where(member => member != raft.Id && RoundTrips.TryBegin(member)))
            raft.Send(new HealthRequest(raft.To(member)));
    }

    /// <summary>The health of a member; null if it has not answered since a tick.</summary>
    public ServerHealth? Find(MemberId member, long since) => member == raft.Id ? Own
        : _responses.TryGetValue(member.Server, out var last) && last.Response.From == member && last.Time >= since
            ? last.Response.Health
        : null;

    /// <returns>Whether the message is not for Raft.</returns>
    public bool TryReceive(Message message)
    {
        switch (message)
        {
            case HealthRequest:
                raft.Send(new HealthResponse(raft.To(message.From), Own));
                return true;
            case HealthResponse response:
                _responses[response.From.Server] = (response, raft.Now);
                RoundTrips.End(response.From);
                return true;
            case AppendRequest request when request.From == raft.Node.Leader:
                _leaderCommit = request.Commit;
                return false;
            default:
                return false;
        }
    }
}
