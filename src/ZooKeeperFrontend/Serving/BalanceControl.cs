using System.Net;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Cluster;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.Auditing;
using Coordination.ZooKeeperFrontend.Connections;
using Microsoft.Extensions.Logging;

namespace Coordination.ZooKeeperFrontend.Serving;

/// <summary>Answers the requests of <c>coordination rebalance</c> and <c>coordination drain</c>. The tool decides which sessions
/// move and when, so no more of them move after it has ended.</summary>
internal sealed partial class BalanceControl(
    ConnectionTable connections, ConnectRejections rejections, Drain drain, Replica replica, SpreadAdvisor advisor,
    SessionTracker tracker, ClusterView cluster, ILogger<BalanceControl> logger, AuditLog? audit = null) : IControlHandler
{
    private const int SessionsPerLock = 256;

    public IEnumerable<ControlOperation> Operations =>
        [new(OperationCode.Balance, ControlAccess.Administrator, (request, caller, _) => Task.FromResult(Answer(request, caller)))];

    private (ErrorCode Error, byte[] Response) Answer(byte[] request, ControlCaller caller)
    {
        BalanceCommand command;
        long[] sessions;
        try
        {
            var body = new JuteReader(request);
            (command, sessions) = ((BalanceCommand)body.ReadInt(), SiloLoad.ReadSessions(ref body));
        }
        catch (MalformedRecordException)
        {
            return (ErrorCode.MarshallingError, []);
        }
        if (!Enum.IsDefined(command))
            return (ErrorCode.BadArguments, []);
        if (command == BalanceCommand.Advise)
            return (ErrorCode.Ok, EncodeAdvice());
        bool isAdministrator = caller.IsPermitted;
        var error = ErrorCode.Ok;
        if (command != BalanceCommand.Read)
        {
            error = isAdministrator ? Execute(command, sessions, caller) : ErrorCode.NoAuth;
            audit?.TakeCommand(caller.Session, NameOf(command), sessions.Length, error == ErrorCode.Ok);
        }
        return (error, error == ErrorCode.Ok ? ReadLoad(caller, isAdministrator).Encode() : []);
    }

    private byte[] EncodeAdvice()
    {
        using var buffer = new JuteBuffer();
        buffer.WriteInt((int)advisor.Advise());
        return buffer.WrittenSpan.ToArray();
    }

    private static string NameOf(BalanceCommand command) => command switch
    {
        BalanceCommand.BeginDrain => "beginDrain",
        BalanceCommand.EndDrain => "endDrain",
        BalanceCommand.Reject => "rejectSessions",
        _ => "disconnectSessions",
    };

    private ErrorCode Execute(BalanceCommand command, long[] sessions, ControlCaller caller)
    {
        switch (command)
        {
            case BalanceCommand.BeginDrain:
                drain.IsActive = true;
                LogDraining(caller.Remote);
                break;
            case BalanceCommand.EndDrain:
                drain.IsActive = false;
                rejections.Clear();
                LogDrainEnded(caller.Remote);
                break;
            case BalanceCommand.Reject:
                rejections.Add(FindTimeouts(sessions));
                break;
            // Without the log, a client could not attach its session again.
            case BalanceCommand.Disconnect when !tracker.MayServe(tracker.Now) || tracker.IsLogUnavailable(tracker.Now):
                return ErrorCode.OperationTimeout;
            default:
                var chosen = sessions.ToHashSet();
                var moving = ConnectionsBesides(caller).Where(one => one.IsMovable && chosen.Contains(one.Session.Id)).ToList();
                LogDisconnecting(moving.Count, caller.Remote);
                moving.ForEach(static connection => connection.CloseForMove());
                break;
        }
        return ErrorCode.Ok;
    }

    private List<(long Id, int TimeoutMilliseconds)> FindTimeouts(long[] ids)
    {
        var timeouts = new List<(long, int)>();
        foreach (long[] chunk in ids.Chunk(SessionsPerLock))
        {
            replica.Lock.YieldToWriter();
            using (replica.Lock.EnterRead())
            {
                foreach (long id in chunk)
                {
                    if (replica.State.Sessions.TryGetValue(id, out var session))
                        timeouts.Add((id, session.TimeoutMilliseconds));
                }
            }
        }
        return timeouts;
    }

    private IEnumerable<ClientConnection> ConnectionsBesides(ControlCaller caller) => connections.Connections
        .Where(static entry => entry.Key is not IInProcessEndPoint).Select(static entry => entry.Value.Connection)
        .OfType<ClientConnection>().Where(one => !one.IsEnding && one.Session.Id != caller.Session.SessionId);

    private SiloLoad ReadLoad(ControlCaller caller, bool isAdministrator)
    {
        var all = ConnectionsBesides(caller).ToList();
        long[]? movable = isAdministrator
            ? [.. all.Where(static one => one.IsMovable).Select(static one => one.Session.Id).Take(SiloLoad.MaxSessions)]
            : null;
        var others = cluster.Present.Where(silo => silo.Identity != replica.Identity);
        return new SiloLoad(
            replica.Identity, drain.IsActive, all.Count, cluster.MissingServers, movable,
            [.. others.Select(static silo => (silo.Identity, silo.Entry.ClientAddress))]);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Draining this silo for {Remote}; it is not ready until the drain is ended")]
    private partial void LogDraining(EndPoint? remote);

    [LoggerMessage(Level = LogLevel.Information, Message = "Ending the drain of this silo for {Remote}")]
    private partial void LogDrainEnded(EndPoint? remote);

    [LoggerMessage(Level = LogLevel.Information, Message = "Moving {Count} connections to other silos for {Remote}")]
    private partial void LogDisconnecting(int count, EndPoint? remote);
}
