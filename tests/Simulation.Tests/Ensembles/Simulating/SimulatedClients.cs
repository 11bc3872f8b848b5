using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Forwarding;
using Coordination.Server.Writing;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>The two connections of one run of a silo. The service writes and expires sessions. The other connection opens a
/// session, or takes one over from any silo and repeats its last numbered writes. Another replaces it from time to time.</summary>
internal sealed class SimulatedClients(SimulatedServer server, Replica replica, WritePipeline pipeline, World world)
{
    private const int MaxNumberedWrites = 200;
    // Ten seconds after the end of the faults.
    private const long LatestRaise = 18_000;

    private static readonly Identity _address = new("ip", "127.0.0.1");
    private static readonly Acl[] _acls = [Acl.Open with { Identity = _address }];

    private readonly Ledger _ledger = world.Checker.Ledger;
    private readonly SimulatedConnection _service = new();
    private readonly List<byte[]> _withdrawn = [];
    private SimulatedConnection _connection = new();

    /// <summary>When the last write was submitted that has received its outcome.</summary>
    public long LastDecided { get; private set; } = -1;

    /// <summary>The number of writes that have ended without an outcome.</summary>
    public int Unknown { get; private set; }

    public bool HasSession => _connection.Session is not null;

    public IEnumerable<SimulatedWrite> Open => _connection.Open.Concat(_service.Open);

    public static CreateOperation Create(byte[] path) => new(path, null, _acls, 0, returnsStat: false);

    /// <summary>Whether an encoded request is the attach of a closed connection.</summary>
    public bool IsWithdrawn(ReadOnlyMemory<byte> request) => _withdrawn.Exists(each => request.Span.SequenceEqual(each));

    /// <summary>Submits the writes of a scenario, with the session if there is one.</summary>
    public SimulatedWrite[] Submit(IEnumerable<WriteOperation> operations) =>
        Submit(operations.Select(operation => NewWrite(HasSession ? _connection : _service, operation)));

    /// <summary>Submits writes that may take longer than a session stays with its connection.</summary>
    public SimulatedWrite[] SubmitAsService(IEnumerable<WriteOperation> operations) =>
        Submit(operations.Select(operation => NewWrite(_service, operation)));

    /// <summary>Submits a few random writes.</summary>
    public void Write()
    {
        bool isAttaching = !HasSession && _connection.Open.Count > 0;
        if (world.Chance(isAttaching ? 0.2 : 0.02))
            Reconnect();
        // A real silo always raises the level. Below it, the leader's silo can keep the others out on slow disks.
        bool isOverdue = world.Clock.Now > LatestRaise && replica.State.FormatLevel < LogFormat.ForwardingLevel;
        if (world.Upgrades && (world.Chance(0.02) || isOverdue))
            Submit([NewWrite(_service, new RaiseFormatLevelOperation(LogFormat.ForwardingLevel))]);
        if (world.Chance(0.03) && AnyRecentSession() is { } silent)
            Submit([NewWrite(_service, new CloseSessionOperation(silent.Id, silent.AttachZxid))]);
        var client = world.Any([_service, _connection]);
        if (client.Repeats.Count > 0)
            Submit(client.Repeats.Select(first => NewWrite(client, first.Operation, first.Once)));
        else if (client == _service || HasSession)
            Submit(Enumerable.Range(0, world.Random.Next(1, 4)).Select(_ => RandomWrite(client)));
        else if (client.Open.Count == 0)
            Submit([NewWrite(client, Connect())]);
        client.Repeats.Clear();
    }

    private SimulatedWrite[] Submit(IEnumerable<SimulatedWrite> writes)
    {
        SimulatedWrite[] all = [.. writes];
        pipeline.Submit([.. all]);
        return all;
    }

    private SimulatedSession? AnyRecentSession() =>
        world.Sessions.Count == 0 ? null : world.Sessions[^(1 + world.Random.Next(Math.Min(4, world.Sessions.Count)))];

    private WriteOperation Connect() => world.Chance(0.6) && AnyRecentSession() is { } session
        ? new AttachSessionOperation(session.Id, [], 1, Guid.Empty)
        : new OpenSessionOperation(_ledger.NextXid, [], 1, Guid.Empty);

    private void Reconnect()
    {
        _connection.IsClosed = true;
        foreach (var attach in _connection.Open.Where(static write => write.IsWithdrawn))
            _withdrawn.Add(ForwardedWrite.Encode([attach])[0].Encoded.Span.ToArray());
        _connection = new SimulatedConnection();
    }

    private SimulatedWrite RandomWrite(SimulatedConnection client)
    {
        if (world.Chance(0.2))
            return NewWrite(client, new TakeNumbersOperation("n", 1));
        var operation = world.Chance(0.15)
            ? new MultiOperation([RandomChange(), new CheckOperation(RandomPath(), RandomVersion()), RandomChange()])
            : RandomChange();
        if (client.Session is not { Numbered: { Count: < MaxNumberedWrites } numbered } || world.Chance(0.5))
            return NewWrite(client, operation);
        numbered.Add(NewWrite(client, operation, new OnceNumber(numbered.Count + 1, FirstOpen: 1)));
        return numbered[^1];
    }

    private WriteOperation RandomChange() => world.Random.Next(8) switch
    {
        0 => Create(RandomPath()),
        1 => new CreateOperation(RandomPath(), null, _acls, (int)CreateMode.PersistentWithTimeToLive, false) { TimeToLive = 1 },
        2 or 3 => new DeleteOperation(RandomPath(), RandomVersion()),
        _ => new SetDataOperation(RandomPath(), new byte[!world.IsQuiet && world.Chance(0.002) ? 90_000 : 1], RandomVersion()),
    };

    private byte[] RandomPath() => Model.PathOf(world.Random.Next(Model.Paths));

    private int RandomVersion() => world.Random.Next(-1, 2);

    private SimulatedWrite NewWrite(SimulatedConnection client, WriteOperation operation, OnceNumber once = default)
    {
        long submitted = world.Clock.Now;
        var write = new SimulatedWrite(client, operation, _ledger.NextXid, (ended, outcome) => Complete(ended, outcome, submitted))
        {
            Once = once,
            Settings = server.Settings,
        };
        _ledger.Submitted(write);
        client.Open.Enqueue(write);
        client.LastTake = operation is TakeNumbersOperation ? write : client.LastTake;
        return write;
    }

    private void Complete(SimulatedWrite write, WriteOutcome outcome, long submitted)
    {
        if (!world.Mutation.RejectsBetweenEntries && outcome.Error is not (ErrorCode.Ok or ErrorCode.ConnectionLoss))
            outcome = outcome with { Zxid = _ledger.Rows.ElementAtOrDefault((int)replica.Tail.Position).LastZxid };
        if (world.IsTraced)
            world.Trace($"{server.Id}: {write} ends with {outcome.Error} at 0x{outcome.Zxid:x}");
        _ledger.Complete(write, outcome);
        Unknown += outcome.IsUnknown ? 1 : 0;
        if (outcome.Error != ErrorCode.ConnectionLoss)
            LastDecided = submitted;
        switch (outcome.Error, write.Operation)
        {
            case (ErrorCode.Ok, OpenSessionOperation open):
                world.Sessions.Add(new SimulatedSession(open.SessionId));
                Bind(write.Client, world.Sessions[^1], outcome.Zxid);
                break;
            case (ErrorCode.Ok, AttachSessionOperation attach):
                Bind(write.Client, world.Sessions.FindLast(session => session.Id == attach.SessionId)!, outcome.Zxid);
                break;
            case (ErrorCode.SessionExpired or ErrorCode.SessionMoved, _) when write.Client == _connection:
                Reconnect();
                break;
        }
    }

    private static void Bind(SimulatedConnection client, SimulatedSession session, long zxid)
    {
        (client.Session, client.Caller, session.AttachZxid) = (session, new Caller(session.Id, zxid, [_address]), zxid);
        client.Repeats.AddRange(session.Numbered.TakeLast(3));
    }
}

/// <summary>A session as its client knows it.</summary>
internal sealed class SimulatedSession(long id)
{
    public long Id => id;

    public long AttachZxid { get; set; }

    /// <summary>The first attempts of its numbered writes.</summary>
    public List<SimulatedWrite> Numbered { get; } = [];
}
