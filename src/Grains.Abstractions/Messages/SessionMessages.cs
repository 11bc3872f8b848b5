using Coordination.Protocol;
using Orleans;

namespace Coordination.Grains.Messages;

/// <summary>The parameters with which a session is opened or attached.</summary>
/// <param name="TimeoutMilliseconds">The requested session timeout; the silo adjusts it to its bounds.</param>
/// <param name="Silo">The identity of the silo that the client is connected to; null for the silo of the grain.</param>
/// <param name="Credentials">The credentials of the client; null for none.</param>
/// <param name="Seen">The zxid that the caller has seen: attaching fails if the session was attached after it. Null to attach the
/// session in any case.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.SessionOpening")]
public sealed record SessionOpening(
    [property: Id(0)] int TimeoutMilliseconds,
    [property: Id(1)] Guid? Silo = null,
    [property: Id(2)] Credential[]? Credentials = null,
    [property: Id(3)] long? Seen = null)
{
    /// <summary>The name under which silos show the session; empty for none. For null, <see cref="GrainSession"/> sends
    /// <see cref="ClientNames.Default"/>. It is no identity, and ACLs ignore it.</summary>
    [Id(4)]
    public string? ClientName { get; init; }
}

/// <summary>A credential that proves an identity.</summary>
/// <param name="Scheme">The authentication scheme: <c>digest</c>.</param>
/// <param name="Data">The data of the scheme: <c>name:password</c> in UTF-8.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.Credential")]
public sealed record Credential(
    [property: Id(0)] string Scheme,
    [property: Id(1)] byte[] Data);

/// <summary>Proves that a client may use a session.</summary>
/// <param name="SessionId">The session id.</param>
/// <param name="Password">The password, with which the session can be attached again.</param>
/// <param name="TimeoutMilliseconds">The negotiated session timeout.</param>
/// <param name="AttachZxid">The zxid of the attachment. Once the session is attached again, writes with this ticket fail with
/// SESSIONMOVED.</param>
/// <param name="Identities">The identities that the client has proved, signed by the silo: a ticket with changed identities is
/// rejected. After an attachment with other credentials, the last entry is the signature.</param>
/// <param name="Seen">The highest zxid that the client has seen. Reads are as of that zxid or later, on every silo. The client
/// raises it with every response, as <see cref="GrainSession"/> does.</param>
/// <remarks>Any client that has the ticket can use the session and its identities.</remarks>
[GenerateSerializer, Immutable]
[Alias("Coordination.SessionTicket")]
public sealed record SessionTicket(
    [property: Id(0)] long SessionId,
    [property: Id(1)] byte[] Password,
    [property: Id(2)] int TimeoutMilliseconds,
    [property: Id(3)] long AttachZxid,
    [property: Id(4)] Identity[] Identities,
    [property: Id(5)] long Seen = 0)
{
    /// <summary>The name under which the history shows a write with this ticket; null for none. <see cref="GrainSession"/> sets it
    /// for its writes. It is not signed, and proves nothing.</summary>
    [Id(6)]
    public string? ClientName { get; init; }
}
