using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Simulation.Tests.Raft.Members;

namespace Coordination.Simulation.Tests.Raft.Scenarios;

/// <summary>Servers and the connections among them. Messages are delivered in order until there are no more.</summary>
/// <param name="options">The options of all members; null for the defaults.</param>
internal sealed class ScenarioEnsemble(RaftOptions? options = null)
{
    private const int MaxMessages = 10_000;

    private readonly SortedDictionary<int, ScenarioMember> _members = [];
    private readonly HashSet<(int From, int To)> _cuts = [];
    private readonly Dictionary<int, long> _blocks = [];
    private readonly List<ReadIndex> _reads = [];
    private long _lastRequest;

    public IReadOnlyDictionary<int, ScenarioMember> Members => _members;

    /// <summary>Selects messages that get lost, besides those on cut connections.</summary>
    public Predicate<Message> IsLost { get; set; } = static _ => false;

    public ScenarioMember this[int server] => _members.TryGetValue(server, out var member)
        ? member
        : throw new FormatException($"there is no server {server}");

    /// <summary>Starts a new ensemble.</summary>
    /// <param name="servers">The voters.</param>
    /// <param name="founders">The servers whose log contains the first entry. The others have empty folders.</param>
    public void Start(IReadOnlyList<int> servers, int founders)
    {
        foreach (int server in servers)
            _members.Add(server, new ScenarioMember(server, options));
        var membership = new Membership(_members.Values.Select(member => member.Id), []);
        foreach (int server in servers.Take(founders))
            this[server].Disk.Found(membership);
        foreach (var member in _members.Values)
            member.Start();
    }

    /// <summary>Adds a server with an empty folder, which is no member yet.</summary>
    public void AddServer(int server)
    {
        _members.Add(server, new ScenarioMember(server, options));
        this[server].Start();
    }

    public void Cut(int from, int to) => _cuts.Add((from, to));

    /// <summary>Removes the entries from an index on from all messages to a server.</summary>
    public void Block(int server, long from) => _blocks[server] = from;

    public void Heal()
    {
        _cuts.Clear();
        _blocks.Clear();
    }

    /// <summary>Lets the election timeout of a member pass.</summary>
    public void Expire(int server)
    {
        var node = this[server].Node!;
        long term = node.Term;
        for (int ticks = node.TicksUntilDue; ticks > 0 && node.Role != NodeRole.Leader; ticks--)
        {
            node.Tick();
            if (node.Role != NodeRole.Follower || node.Term != term)
                break;
        }
        Deliver();
    }

    public long? Read(int server)
    {
        _lastRequest++;
        this[server].Node!.RequestReadIndex(_lastRequest);
        Deliver();
        return _reads.Where(read => read.Request == _lastRequest).Select(read => (long?)read.Index).FirstOrDefault();
    }

    public void Deliver()
    {
        var messages = new Queue<Message>();
        for (int delivered = 0; delivered < MaxMessages; delivered++)
        {
            foreach (var member in _members.Values)
                member.Work(_reads).ForEach(messages.Enqueue);
            if (!messages.TryDequeue(out var message))
                return;
            if (!IsLost(message) && !_cuts.Contains((message.From.Server, message.To.Server))
                && _members.TryGetValue(message.To.Server, out var recipient))
            {
                recipient.Node?.Receive(WithoutBlocked(message));
            }
        }
        throw new InvalidOperationException($"The members have not become quiet after {MaxMessages} messages");
    }

    /// <summary>Proposes an entry that follows the log of a member, at the leader that this member knows.</summary>
    public ProposalResult Propose(int server, string text, Membership? membership = null)
    {
        var node = this[server].Node!;
        var leader = node.Leader == MemberId.None ? node : this[node.Leader.Server].Node!;
        var result = leader.Propose(node.Last, TestEntry.After(node.Last, node.Term, text, membership));
        Deliver();
        return result;
    }

    private Message WithoutBlocked(Message message) =>
        message is AppendRequest request && _blocks.TryGetValue(message.To.Server, out long from)
            ? request with { Entries = [.. request.Entries.Where(entry => entry.Id.Index < from)] }
            : message;
}
