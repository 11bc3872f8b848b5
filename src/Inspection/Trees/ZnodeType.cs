using Coordination.Client;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Inspection.Trees;

/// <summary>Reads whether a znode is a container or has a time to live, which its Stat does not show.</summary>
internal static class ZnodeType
{
    /// <returns>The mode and the time to live; null if the server does not report them.</returns>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    public static async Task<CreateOptions?> ReadAsync(ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        var own = (CoordinationClient)client;
        return await own.SendAsync(new TypeRequest(own.Chroot, path), cancellationToken);
    }

    /// <returns>Null if the server has not reported the type, and the Stat does not show it.</returns>
    public static string? NameOf(CreateOptions? type, Stat stat) => stat.EphemeralOwner != 0 ? "ephemeral" : type?.Mode switch
    {
        null => null,
        CreateMode.Container => "container",
        CreateMode.PersistentWithTimeToLive => "ttl",
        _ => "persistent",
    };

    private sealed class TypeRequest(string chroot, string clientPath) : PathRequest<CreateOptions?>(chroot, clientPath)
    {
        internal override string Name => "exists";

        internal override OperationCode Operation => OperationCode.Exists;

        internal override bool IsSafeToResend => true;

        internal override bool IsResult(ErrorCode error) => error is ErrorCode.Ok or ErrorCode.BadArguments;

        protected override void WriteBody(JuteBuffer buffer)
        {
            buffer.WriteString(ServerPath + CopyExtension.TypeSuffix);
            buffer.WriteBool(false);
        }

        protected override CreateOptions? Read(ErrorCode error, ref JuteReader body)
        {
            if (error != ErrorCode.Ok)
                return null;
            Stat.Read(ref body);
            var mode = (CreateMode)body.ReadInt();
            long milliseconds = body.ReadLong();
            return mode == CreateMode.PersistentWithTimeToLive
                ? CreateOptions.WithTimeToLive(TimeSpan.FromMilliseconds(milliseconds))
                : new CreateOptions { Mode = mode };
        }
    }
}
