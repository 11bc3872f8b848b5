using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;

namespace Coordination.Ensemble.Repairing;

/// <summary>Asks every other server for a report when it connects, and then regularly. It also remembers how far the disk of each
/// has come, which an older copy of that folder does not know itself.</summary>
internal sealed class PeerReports(RaftDriver raft)
{
    private const int ElectionsPerRound = 5;
    private const int ElectionsForFirstReports = 2;

    // A member that has just founded its ensemble begins later, and has no past.
    private readonly bool _isStart = raft.Now == 0;
    // All probes of this run have one number, so that an answer to an earlier run does not count as the first one.
    private readonly long _number = raft.NextNumber();
    private readonly SortedDictionary<int, (ProbeResponse Response, long Time)> _latest = [];
    private readonly Dictionary<int, (long Folder, LogMark Mark)> _witnessed = [];
    private readonly SortedSet<int> _callers = [];
    private readonly SortedSet<int> _unanswered = [];
    private readonly HashSet<MemberId> _answered = [];
    private long _nextRound;

    /// <summary>The last committed row that any member of this ensemble has reported.</summary>
    public LogMark Committed { get; private set; }

    /// <summary>The last report of each server, however old.</summary>
    public IEnumerable<ProbeResponse> Latest => _latest.Values.Select(static each => each.Response);

    /// <summary>The reports of the servers that run.</summary>
    public IEnumerable<ProbeResponse> Current =>
        _latest.Values.Where(each => raft.Now - each.Time <= 2 * RoundLength).Select(static each => each.Response);

    /// <summary>The servers in the options and in the log, and those that have called.</summary>
    public IEnumerable<int> Servers => raft.Options.Servers.Concat(raft.Log.CommittedState?.Servers ?? [])
        .Select(static server => server.Id).Concat(_callers).Distinct().Where(id => id != raft.Id.Server);

    /// <summary>Whether a server has connected, but not answered.</summary>
    public bool AwaitsAnswer => _unanswered.Count > 0;

    /// <inheritdoc cref="RepairRules.AwaitsReportsAtStart"/>
    public bool AwaitsVoters => _isStart && raft.Now < ElectionsForFirstReports * raft.Options.ElectionTimeout
        && raft.Node.Membership.Voters.Any(voter => voter != raft.Id && !_latest.ContainsKey(voter.Server));

    private long RoundLength => ElectionsPerRound * raft.Options.ElectionTimeout;

    /// <summary>Whether a server has connected for the first time since the start, and has not answered.</summary>
    public bool IsUnanswered(int server) => _unanswered.Count > 0 && _unanswered.Contains(server);

    public void Connected(MemberId peer)
    {
        _callers.Add(peer.Server);
        if (!_answered.Contains(peer))
            _unanswered.Add(peer.Server);
        Ask(peer.Server);
    }

    public void Disconnected(MemberId peer)
    {
        _unanswered.Remove(peer.Server);
        if (_latest.TryGetValue(peer.Server, out var last) && last.Response.From == peer)
            _latest[peer.Server] = (last.Response, long.MinValue / 2);
    }

    public void Tick()
    {
        if (raft.Now >= _nextRound)
        {
            _nextRound = raft.Now + RoundLength;
            foreach (int server in Servers)
                Ask(server);
        }
        else if (AwaitsAnswer && raft.Now % raft.Options.HeartbeatInterval == 0)
        {
            foreach (int server in _unanswered)
                Ask(server);
        }
    }

    public void Receive(Probe probe) => _callers.Add(probe.From.Server);

    public void Receive(ProbeResponse response)
    {
        _latest[response.From.Server] = (response, raft.Now);
        if (response.Number == _number)
        {
            _unanswered.Remove(response.From.Server);
            _answered.RemoveWhere(member => member.Server == response.From.Server);
            _answered.Add(response.From);
        }
        if (response.Report.Committed is not { } committed)
            return;
        Witness(response.From, committed);
        if (response.Report.Ensemble == raft.Log.CommittedState?.Id && Committed.IsBefore(committed))
            Committed = committed;
    }

    /// <summary>Records what a message proves about its sender's disk. Only those that follow a flush prove anything.</summary>
    public void Witness(Message message)
    {
        if (message is AppendResponse { Conflict: null } response)
            Witness(message.From, new LogMark(message.Term, response.Index));
        else if (message is FlushReport report)
            Witness(message.From, new LogMark(message.Term, report.Flushed.Index));
        else if (message is HeartbeatRequest or VoteRequest { Kind: not ElectionKind.PreVote } or VoteResponse { IsPreVote: false })
            Witness(message.From, new LogMark(message.Term, 0));
    }

    /// <returns>Null if nothing is known about that folder.</returns>
    public LogMark? FindWitnessed(MemberId member) =>
        _witnessed.TryGetValue(member.Server, out var known) && known.Folder == member.Folder ? known.Mark : null;

    private void Witness(MemberId member, LogMark mark)
    {
        if (FindWitnessed(member)?.IsBefore(mark) != false)
            _witnessed[member.Server] = (member.Folder, mark);
    }

    private void Ask(int server) => raft.SendProbe(new MemberId(server, 0), _number);
}
