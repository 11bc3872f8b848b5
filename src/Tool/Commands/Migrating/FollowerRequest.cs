using Coordination.Client;
using Coordination.Client.Requests;
using Coordination.Inspection.Control;
using Coordination.Protocol;

namespace Coordination.Tool.Commands.Migrating;

/// <summary>A request to a silo that follows a ZooKeeper ensemble.</summary>
internal sealed class FollowerRequest(FollowerCommand command, long number = 0, byte[]? chunk = null) : PendingRequest<FollowerStatus>
{
    internal override string Name => "migrate";

    internal override OperationCode Operation => OperationCode.Migrate;

    // The takeover closes all read-only connections. The repeated request returns its result.
    internal override bool IsSafeToResend => true;

    internal override bool IsChangingCommand => command == FollowerCommand.TakeOver;

    /// <summary>Reads the status of a server; null if it is not a silo that was started as a follower.</summary>
    /// <exception cref="ToolException">The client may not control it.</exception>
    public static async Task<FollowerStatus?> FindStatusAsync(CoordinationClient client, CancellationToken cancellationToken)
    {
        try
        {
            // Other servers close the connection for an unknown operation. Silos with backups know this one.
            return await client.ExistsAsync(ExtensionList.Path, cancellationToken) is not null
                && (await client.GetDataAsync(ExtensionList.Path, cancellationToken)).Text.Contains(Extension.Backup.Name)
                ? await new FollowerRequest(FollowerCommand.Status).SendAsync(client, cancellationToken)
                : null;
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.Unimplemented)
        {
            return null;
        }
    }

    /// <exception cref="ToolException">The client may not control the silo.</exception>
    public async Task<FollowerStatus> SendAsync(CoordinationClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await client.SendAsync(this, cancellationToken);
        }
        catch (AccessDeniedException)
        {
            throw new ToolException(
                ExitCode.AccessDenied,
                "run this command without a login on the machine of the silo, as its user or as root. Or run it as its superuser "
                + "(--digest super:PASSWORD)");
        }
    }

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteInt((int)command);
        buffer.WriteLong(number);
        buffer.WriteBuffer(chunk);
    }

    protected override FollowerStatus Read(ErrorCode error, ref JuteReader body) => FollowerStatus.Read(ref body);
}
