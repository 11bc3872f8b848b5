using Coordination.Client;
using Coordination.Client.Requests;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Ensembles;

/// <summary>A request to any silo of an ensemble.</summary>
internal sealed class EnsembleRequest(OperatorCommand command, string servers) : PendingRequest<CommandResult>
{
    private int _transmissions;

    internal override string Name => "ensemble";

    internal override OperationCode Operation => OperationCode.Ensemble;

    // A second replacement would give up the folder that the first has admitted, and a second transfer to any voter would move the
    // leader again. The other commands have no further effect.
    internal override bool IsSafeToResend =>
        (command, servers) is not ((OperatorCommand.Replace, _) or (OperatorCommand.Transfer, ""));

    internal override bool IsChangingCommand => command != OperatorCommand.Status;

    /// <exception cref="ToolException">The server is not a member of an ensemble, or the client may not change it.</exception>
    public static async Task<CommandResult> SendAsync(
        CoordinationClient client, OperatorCommand command, string servers, CancellationToken cancellationToken)
    {
        var unsupported = new ToolException(ExitCode.ConditionFailed, "the server is not a silo that was started with --ensemble");
        try
        {
            // Other servers close the connection for an unknown operation.
            return await client.ExistsAsync(ExtensionList.Path, cancellationToken) is not null
                ? await client.SendAsync(new EnsembleRequest(command, servers), cancellationToken)
                : throw unsupported;
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.Unimplemented)
        {
            throw unsupported;
        }
        catch (AccessDeniedException)
        {
            throw new ToolException(ExitCode.AccessDenied, LocalLogin.Advice);
        }
    }

    protected override void WriteBody(JuteBuffer buffer)
    {
        _transmissions++;
        buffer.WriteInt((int)command);
        buffer.WriteString(servers);
    }

    protected override CommandResult Read(ErrorCode error, ref JuteReader body)
    {
        var result = EnsembleJson.Decode<CommandResult>(body.Take(body.Remaining));
        // The silo of a lost connection can have applied the command, whatever the response to its repetition says.
        bool isUnknown = result.Error != ErrorCode.Ok && _transmissions > 1 && IsChangingCommand;
        return isUnknown
            ? result with { Error = ErrorCode.OperationTimeout, Reason = $"the connection was lost, and then {result.Reason}" }
            : result;
    }
}
