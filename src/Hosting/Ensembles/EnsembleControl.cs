using System.Net;
using System.Text;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Store;
using Coordination.Hosting.Options;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Response = (Coordination.Protocol.ErrorCode Error, byte[] Response);

namespace Coordination.Hosting.Ensembles;

/// <summary>Answers <c>reconfig</c> and the requests of <c>coordination ensemble</c>.</summary>
internal sealed partial class EnsembleControl(
    Administration administration, Replica replica, LogTailReader tail, ConfigPublisher publisher, ClusterView cluster,
    SiloOptions options, ILogger<EnsembleControl> logger) : IControlHandler
{
    private static readonly TimeSpan _publishTimeout = TimeSpan.FromSeconds(2);

    private static ReadOnlySpan<byte> ConfigPath => "/zookeeper/config"u8;

    public IEnumerable<ControlOperation> Operations =>
    [
        new(OperationCode.Reconfig, ControlAccess.Administrator, ReconfigureAsync),
        new(OperationCode.Ensemble, ControlAccess.Administrator, AnswerAsync),
    ];

    public async Task<Response> ReconfigureAsync(byte[] request, ControlCaller caller, CancellationToken cancellationToken)
    {
        if (!options[KnownOptions.ReconfigEnabled])
            return (ErrorCode.ReconfigDisabled, []);
        try
        {
            // In ZooKeeper's order of errors.
            var (joining, leaving, version) = ReadReconfig(request);
            if (version is not null && version != (await administration.ReadAsync(cancellationToken)).State.VisibleVersion)
                return (ErrorCode.BadVersion, []);
            if (!caller.IsPermitted)
                return (ErrorCode.NoAuth, []);
            var result = await administration.ReconfigureAsync(joining, leaving, version, cancellationToken);
            await FinishAsync("reconfig", result, caller, cancellationToken);
            return result.Error == ErrorCode.Ok ? (ErrorCode.Ok, ConfigResponse(result.State)) : (result.Error, []);
        }
        catch (Exception failure) when (failure is FormatException or MalformedRecordException)
        {
            if (caller.IsPermitted)
                LogRejected("reconfig", caller.Remote, Printable(failure.Message));
            return (failure is FormatException ? ErrorCode.BadArguments : ErrorCode.MarshallingError, []);
        }
        catch (LogUnavailableException)
        {
            return (ErrorCode.OperationTimeout, []);
        }
    }

    public async Task<Response> AnswerAsync(byte[] request, ControlCaller caller, CancellationToken cancellationToken)
    {
        CommandResult result;
        try
        {
            var body = new JuteReader(request);
            var (command, servers) = ((OperatorCommand)body.ReadInt(), body.ReadString());
            if (command != OperatorCommand.Status && !caller.IsPermitted)
                return (ErrorCode.NoAuth, []);
            result = await ExecuteAsync(command, servers, cancellationToken);
            if (command != OperatorCommand.Status)
                await FinishAsync($"ensemble {command.ToString().ToLowerInvariant()}", result, caller, cancellationToken);
        }
        catch (Exception failure) when (failure is FormatException or MalformedRecordException or LogUnavailableException)
        {
            result = administration.Failed(
                failure is LogUnavailableException ? ErrorCode.OperationTimeout : ErrorCode.BadArguments, failure.Message);
        }
        return (ErrorCode.Ok, EnsembleJson.Encode(result));
    }

    private static (IReadOnlyList<EnsembleServer> Joining, IReadOnlyList<int>? Leaving, long? Version) ReadReconfig(byte[] request)
    {
        var body = new JuteReader(request);
        var (joining, leaving, members, version) = (body.ReadString(), body.ReadString(), body.ReadString(), body.ReadLong());
        bool isIncremental = joining.Length > 0 || leaving.Length > 0;
        if (isIncremental == members.Length > 0)
            throw new FormatException("a reconfig needs either joining or leaving servers, or all new members");
        long? expected = version == -1 ? null : version;
        return isIncremental
            ? (ServerList.Parse(joining), ServerList.ParseIds(leaving), expected)
            : (ServerList.Parse(members), null, expected);
    }

    private static int OneId(string text) =>
        ServerList.ParseIds(text) is [var id] ? id : throw new FormatException("one server id is needed");

    private static string Printable(string text) => string.Concat(text.Select(static c => char.IsControl(c) ? '?' : c));

    private Task<CommandResult> ExecuteAsync(
        OperatorCommand command, string servers, CancellationToken cancellationToken) => command switch
    {
        OperatorCommand.Status => administration.CheckAsync(cancellationToken),
        OperatorCommand.Add => administration.ReconfigureAsync(ServerList.Parse(servers), [], version: null, cancellationToken),
        OperatorCommand.Remove => administration.ReconfigureAsync([], [OneId(servers)], version: null, cancellationToken),
        OperatorCommand.Replace => administration.ReplaceAsync(OneId(servers), cancellationToken),
        OperatorCommand.Transfer => administration.TransferAsync(servers.Length == 0 ? null : OneId(servers), cancellationToken),
        _ => throw new FormatException($"unknown command {(int)command}"),
    };

    // Updates /zookeeper/config at once, so that the caller reads its change. Otherwise the leader does within a heartbeat.
    private async Task FinishAsync(string command, CommandResult result, ControlCaller caller, CancellationToken cancellationToken)
    {
        if (result.Error != ErrorCode.Ok)
        {
            LogRejected(command, caller.Remote, LogText.Of(result.Reason));
            return;
        }
        LogExecuted(command, caller.Remote, result.State.Configuration.ReplaceLineEndings(" "));
        if (result.State.Find(cluster.ServerId) is null)
            return;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(_publishTimeout);
        try
        {
            await tail.WaitForAsync(result.Zxid, timeout.Token);
            await publisher.PublishAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private byte[] ConfigResponse(EnsembleState state)
    {
        using var buffer = new JuteBuffer();
        byte[] data = Encoding.UTF8.GetBytes(state.Configuration);
        buffer.WriteBuffer(data);
        using (replica.Lock.EnterRead())
            (replica.State.Tree.Find(ConfigPath)!.Stat with { DataLength = data.Length }).Write(buffer);
        return buffer.WrittenSpan.ToArray();
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Executed {Command} of {Remote}; the servers are {Servers}")]
    private partial void LogExecuted(string command, EndPoint? remote, string servers);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejected {Command} of {Remote}: {Reason}")]
    private partial void LogRejected(string command, EndPoint? remote, string reason);
}
