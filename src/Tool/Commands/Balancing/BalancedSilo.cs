using Coordination.Client;
using Coordination.Client.Requests;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Balancing;

/// <summary>A session on one silo, and what that silo has last reported.</summary>
internal sealed class BalancedSilo(ServerAddress address, CoordinationClient client, TimeSpan timeout) : IAsyncDisposable
{
    public ServerAddress Address => address;

    public SiloLoad Load { get; private set; } = null!;

    /// <summary>The number of its connections at the start.</summary>
    public int Before { get; private set; }

    /// <exception cref="ToolException">The server is no silo, or one of an earlier version.</exception>
    public static async Task<BalancedSilo> ConnectAsync(
        CommandScope scope, ServerAddress address, CoordinationClientOptions options)
    {
        options = await LocalLogin.AddAsync(options, [address], scope.CancellationToken);
        var client = options.Tls is null
            ? await CoordinationClient.ConnectAsync(options, scope.CancellationToken)
            : await CertificateCheck.ConnectAsync(options, servers: 1, scope.CancellationToken);
        var silo = new BalancedSilo(address, client, options.ConnectTimeout);
        try
        {
            await silo.SendAsync(BalanceCommand.Read, [], scope.CancellationToken);
            silo.Before = silo.Load.Connections;
            return silo;
        }
        catch
        {
            await silo.DisposeAsync();
            throw;
        }
    }

    /// <exception cref="ToolException">The command has failed.</exception>
    public async Task SendAsync(BalanceCommand command, IReadOnlyList<long> sessions, CancellationToken cancellationToken)
    {
        SiloLoad load;
        try
        {
            load = await client.SendAsync(new Request(command, sessions), cancellationToken).AsTask()
                .WaitAsync(timeout, cancellationToken);
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.Unimplemented)
        {
            throw new ToolException(ExitCode.ConditionFailed, $"{address} is no silo, or has a version that cannot move clients");
        }
        catch (AccessDeniedException)
        {
            throw new ToolException(ExitCode.AccessDenied, $"{address} needs an administrator: {LocalLogin.Advice}");
        }
        catch (Exception e) when (e is TimeoutException or CoordinationException { Code: ErrorCode.OperationTimeout })
        {
            string outcome = command == BalanceCommand.BeginDrain
                ? $". It may have begun to drain; 'coordination drain --end {address}' ends that"
                : "";
            throw new ToolException(ExitCode.NoConnection, $"{address} does not respond, or cannot reach the log{outcome}");
        }
        if (Load is not null && load.Identity != Load.Identity)
            throw new ToolException(ExitCode.NoConnection, $"{address} has restarted, or is the address of several silos");
        Load = load;
    }

    public async ValueTask DisposeAsync() => await client.DisposeAsync();

    private sealed class Request(BalanceCommand command, IReadOnlyList<long> sessions) : PendingRequest<SiloLoad>
    {
        internal override string Name => "balance";

        internal override OperationCode Operation => OperationCode.Balance;

        // Sent again later, the others would extend a rejection, or disconnect a session that the silo no longer rejects.
        internal override bool IsSafeToResend => command is not (BalanceCommand.Reject or BalanceCommand.Disconnect);

        internal override bool IsChangingCommand => command != BalanceCommand.Read;

        protected override void WriteBody(JuteBuffer buffer)
        {
            buffer.WriteInt((int)command);
            SiloLoad.WriteSessions(buffer, sessions);
        }

        protected override SiloLoad Read(ErrorCode error, ref JuteReader body) => SiloLoad.Read(ref body);
    }
}
