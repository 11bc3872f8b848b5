using System.Collections.Immutable;
using Coordination.Engine.Requests;
using Coordination.Protocol;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>The znodes, sessions and format level as of one zxid, and what a write does to them.</summary>
internal sealed record Model(
    ImmutableDictionary<char, Model.Znode> Znodes, ImmutableDictionary<long, Model.Session> Sessions, bool IsLevelRaised)
{
    public const int Paths = 3;

    public static Model Empty { get; } =
        new(ImmutableDictionary<char, Znode>.Empty, ImmutableDictionary<long, Session>.Empty, IsLevelRaised: false);

    public static byte[] PathOf(int index) => [(byte)'/', (byte)('a' + index)];

    public Znode? Find(byte[] path) => Znodes.GetValueOrDefault((char)path[1]);

    /// <summary>Returns the outcome of a write, and the state after it, in which it has the given zxid.</summary>
    public (Model Next, Verdict Verdict) Execute(SimulatedWrite write, bool hasRoom, long zxid)
    {
        var (caller, next) = (write.Caller, this);
        if (caller.SessionId != 0 && CheckSession(caller.SessionId, caller.AttachZxid) is not ErrorCode.Ok and var ended)
            return (this, new Verdict(ended));
        if (write.Once is { IsGiven: true, Number: var number })
        {
            var session = Sessions[caller.SessionId];
            if (number <= session.Numbers.Max)
                return (this, new Verdict(session.Numbers.Contains(number) ? ErrorCode.Ok : ErrorCode.WasRefused, IsRepeat: true));
            next = With(caller.SessionId, session with { Numbers = session.Numbers.Add(number) });
        }
        WriteOperation[] operations = write.Operation is MultiOperation multi ? multi.Operations : [write.Operation];
        foreach (var (index, operation) in operations.Index())
        {
            var error = next.Check(operation, hasRoom || caller.SessionId == 0, write.Settings.IsTimeToLiveEnabled);
            if (error != ErrorCode.Ok)
                return (this, new Verdict(error, index));
            next = next.Apply(operation, zxid);
        }
        return (next, new Verdict(ErrorCode.Ok));
    }

    private ErrorCode Check(WriteOperation operation, bool mayGrow, bool allowsTimeToLive) => operation switch
    {
        CreateOperation { TimeToLive: not null } when !allowsTimeToLive => ErrorCode.Unimplemented,
        CreateOperation create when Find(create.Path) is not null => ErrorCode.NodeExists,
        CreateOperation when !mayGrow => ErrorCode.SystemError,
        SetDataOperation set when !mayGrow && set.Data.Length > Find(set.Path)?.Length => ErrorCode.SystemError,
        SetDataOperation set => CheckVersion(set.Path, set.Version),
        DeleteOperation delete => CheckVersion(delete.Path, delete.Version),
        CheckOperation check => CheckVersion(check.Path, check.Version),
        AttachSessionOperation attach when !Sessions.ContainsKey(attach.SessionId) => ErrorCode.SessionExpired,
        CloseSessionOperation close => CheckSession(close.SessionId, close.AttachZxid),
        RaiseFormatLevelOperation when IsLevelRaised => ErrorCode.BadVersion,
        _ => ErrorCode.Ok,
    };

    private ErrorCode CheckVersion(byte[] path, int expected) =>
        Find(path) is not { } znode ? ErrorCode.NoNode
        : expected == -1 || expected == znode.Version ? ErrorCode.Ok
        : ErrorCode.BadVersion;

    private ErrorCode CheckSession(long id, long? attachZxid) =>
        !Sessions.TryGetValue(id, out var session) ? ErrorCode.SessionExpired
        : attachZxid == session.AttachZxid ? ErrorCode.Ok
        : ErrorCode.SessionMoved;

    private Model Apply(WriteOperation operation, long zxid) => operation switch
    {
        CreateOperation create => With(create.Path, new Znode(0, 0)),
        SetDataOperation set => With(set.Path, new Znode(Find(set.Path)!.Version + 1, set.Data.Length)),
        DeleteOperation delete => this with { Znodes = Znodes.Remove((char)delete.Path[1]) },
        OpenSessionOperation open => With(open.SessionId, new Session(zxid, [])),
        AttachSessionOperation attach => With(attach.SessionId, Sessions[attach.SessionId] with { AttachZxid = zxid }),
        CloseSessionOperation close => this with { Sessions = Sessions.Remove(close.SessionId) },
        RaiseFormatLevelOperation => this with { IsLevelRaised = true },
        _ => this,
    };

    private Model With(byte[] path, Znode znode) => this with { Znodes = Znodes.SetItem((char)path[1], znode) };

    private Model With(long id, Session session) => this with { Sessions = Sessions.SetItem(id, session) };

    public sealed record Znode(int Version, int Length);

    /// <summary>A session, with the numbers of its applied writes.</summary>
    public sealed record Session(long AttachZxid, ImmutableSortedSet<long> Numbers);
}

/// <summary>What a client learns about its write.</summary>
internal readonly record struct Verdict(ErrorCode Error, int FailedOperation = 0, bool IsRepeat = false);
