using Coordination.Client.Connecting;
using Coordination.Protocol;

namespace Coordination.Client.Requests;

/// <summary>Adds an identity to the connection.</summary>
/// <param name="credential">The identity.</param>
/// <param name="isConnectionScoped">Whether the client adds the identity to every connection itself, so that the request is not
/// repeated.</param>
internal sealed class AuthRequest(Credential credential, bool isConnectionScoped) : PendingRequest<Nothing>
{
    internal override string Name => "auth";

    internal override OperationCode Operation => OperationCode.Auth;

    // The identity belongs to the connection, so it must be sent again on a new one.
    internal override bool IsSafeToResend => true;

    internal override bool IsConnectionScoped => isConnectionScoped;

    internal override int FixedXid => ReservedXid.Auth;

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteInt(0); // the type, which servers ignore
        buffer.WriteString(credential.Scheme);
        buffer.WriteBuffer(credential.Data.Span);
    }

    protected override Nothing Read(ErrorCode error, ref JuteReader body) => default;
}

/// <summary>Closes the session.</summary>
internal sealed class CloseRequest : PendingRequest<Nothing>
{
    internal override string Name => "closeSession";

    internal override OperationCode Operation => OperationCode.CloseSession;

    protected override void WriteBody(JuteBuffer buffer)
    {
    }

    protected override Nothing Read(ErrorCode error, ref JuteReader body) => default;
}

/// <summary>Reads the list of extensions. Apache ZooKeeper responds that the znode does not exist.</summary>
internal sealed class ExtensionsRequest : PendingRequest<ServerExtensions>
{
    /// <summary>The xid of the request that is sent together with the request for a new session.</summary>
    internal const int OpeningXid = 0;

    internal override string Name => "getData";

    internal override OperationCode Operation => OperationCode.GetData;

    internal override bool IsSafeToResend => true;

    internal override bool IsConnectionScoped => true;

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteString(ExtensionList.Path);
        buffer.WriteBool(false);
    }

    // After an error, the session keeps the extensions that its handshake has found.
    internal override bool IsResult(ErrorCode error) => true;

    protected override ServerExtensions Read(ErrorCode error, ref JuteReader body) => ServerExtensions.Read(error, ref body);
}

/// <summary>Waits until the server has applied all earlier writes.</summary>
internal sealed class SyncRequest(string chroot, string clientPath) : PathRequest<Nothing>(chroot, clientPath)
{
    internal override string Name => "sync";

    internal override OperationCode Operation => OperationCode.Sync;

    internal override bool IsSafeToResend => true;

    protected override Nothing Read(ErrorCode error, ref JuteReader body) => default;
}

/// <summary>Lists the identities of the connection.</summary>
internal sealed class WhoAmIRequest : PendingRequest<IReadOnlyList<Identity>>
{
    private const int MinIdentityLength = 8;

    internal override string Name => "whoAmI";

    internal override OperationCode Operation => OperationCode.WhoAmI;

    internal override bool IsSafeToResend => true;

    protected override void WriteBody(JuteBuffer buffer)
    {
    }

    protected override IReadOnlyList<Identity> Read(ErrorCode error, ref JuteReader body)
    {
        var identities = new Identity[body.ReadCount(MinIdentityLength)];
        for (int i = 0; i < identities.Length; i++)
            identities[i] = new Identity(body.ReadString(), body.ReadString());
        return identities;
    }
}

/// <summary>Changes the members of the ensemble.</summary>
internal sealed class ReconfigRequest(string? joining, string? leaving, string? members, long fromConfiguration)
    : PendingRequest<Znode>
{
    internal override string Name => "reconfig";

    internal override OperationCode Operation => OperationCode.Reconfig;

    protected override void WriteBody(JuteBuffer buffer)
    {
        WriteOptional(buffer, joining);
        WriteOptional(buffer, leaving);
        WriteOptional(buffer, members);
        buffer.WriteLong(fromConfiguration);
    }

    protected override Znode Read(ErrorCode error, ref JuteReader body) => new(body.ReadBufferAsArray(), Stat.Read(ref body));

    private static void WriteOptional(JuteBuffer buffer, string? text)
    {
        if (text is null)
            buffer.WriteNullBuffer();
        else
            buffer.WriteString(text);
    }
}
