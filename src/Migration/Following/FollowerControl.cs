using System.Buffers;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.Migration.Following;

/// <summary>Answers the requests of <c>migrate takeover</c> and <c>migrate verify</c>.</summary>
internal sealed class FollowerControl(ZooKeeperFollower follower, ZooKeeperObserver observer, FollowedServers servers)
    : IControlHandler, IFollowerLag
{
    private readonly Lock _gate = new();
    private readonly ArrayBufferWriter<byte> _missing = new();
    private long _sender;

    // The result of the last probe. The response to a takeover is lost with its read-only session, so the tool asks again.
    private volatile string _unreachable = "";

    public TimeSpan? Lag => follower.HasTakenOver ? null : follower.Lag;

    public IEnumerable<ControlOperation> Operations => [new(OperationCode.Migrate, ControlAccess.Superuser, AnswerAsync)];

    public async Task<(ErrorCode Error, byte[] Response)> AnswerAsync(
        byte[] request, ControlCaller caller, CancellationToken cancellationToken)
    {
        try
        {
            var reader = new JuteReader(request);
            var (command, number, chunk) = ((FollowerCommand)reader.ReadInt(), reader.ReadLong(), reader.ReadBufferAsArray() ?? []);
            // The status has only counts and addresses, and `migrate verify` reads it with the login of an application.
            if (command != FollowerCommand.Status && !caller.IsPermitted)
                return (ErrorCode.NoAuth, []);
            string running = follower.HasTakenOver
                ? ""
                : await ExecuteAsync(command, caller.Session.SessionId, number, chunk, cancellationToken);
            var status = await follower.ReadStatusAsync(command == FollowerCommand.Status ? number : 0, cancellationToken);
            return (ErrorCode.Ok, (status with { Servers = servers.All.Count, Running = running, Unreachable = _unreachable }).Encode());
        }
        catch (MalformedRecordException)
        {
            return (ErrorCode.BadArguments, []);
        }
    }

    // Returns the servers that were found running.
    private async Task<string> ExecuteAsync(
        FollowerCommand command, long session, long number, byte[] chunk, CancellationToken cancellationToken)
    {
        switch (command)
        {
            case FollowerCommand.Status:
                return "";
            case FollowerCommand.Probe:
                return await FindRunningAsync(cancellationToken);
            case FollowerCommand.AddMissing:
                lock (_gate)
                    AddMissing(session, number, chunk);
                return "";
            // The tool has lost its connection during a slow takeover, and repeats the request in another session.
            case FollowerCommand.TakeOver when follower.HasBegunTakeover:
                await follower.TakeOverAsync([], cancellationToken);
                return "";
            case FollowerCommand.TakeOver:
                List<byte[]> missing;
                lock (_gate)
                {
                    AddMissing(session, number, []);
                    missing = MissingTransactions.Decode(_missing.WrittenSpan);
                }
                string running = await FindRunningAsync(cancellationToken);
                if (running.Length == 0)
                    await follower.TakeOverAsync(missing, cancellationToken);
                return running;
            default:
                throw new MalformedRecordException($"unknown command {command}");
        }
    }

    private void AddMissing(long session, long offset, byte[] chunk)
    {
        if (offset == 0)
        {
            _sender = session;
            _missing.Clear();
        }
        if (session != _sender || offset != _missing.WrittenCount || offset + chunk.Length > MissingTransactions.MaxLength)
            throw new MalformedRecordException("the chunk does not continue the transactions before it");
        _missing.Write(chunk);
    }

    // An ensemble has no leader during an election, so the lost connection does not show that it has stopped.
    private async Task<string> FindRunningAsync(CancellationToken cancellationToken)
    {
        var (running, unreachable) = await servers.ProbeAsync(cancellationToken);
        _unreachable = string.Join(", ", unreachable);
        // A firewall may hide the election ports.
        return running.Length == 0 && follower.HasLeader ? $"{observer.Leader}" : string.Join(", ", running);
    }
}
