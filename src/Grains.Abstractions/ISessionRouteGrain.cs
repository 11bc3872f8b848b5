using Coordination.Grains.Messages;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains;

/// <summary>Another way to a session than its grain. The key is random, and the grain runs on the silo that receives the call.
/// </summary>
/// <remarks>An Orleans client sends all calls of a grain to one gateway, also while that is frozen. Another key can have another
/// gateway, and this grain needs no entry in the directory, a part of which is on each silo.</remarks>
internal interface ISessionRouteGrain : IGrainWithIntegerKey
{
    /// <summary>Keeps the session alive if this silo owns the attachment.</summary>
    /// <returns>Null if it does. Otherwise the zxid that the silo has applied, for <see cref="SessionOpening.Seen"/>.</returns>
    [AlwaysInterleave]
    Task<long?> PingAsync(SessionTicket ticket);

    /// <inheritdoc cref="ISessionGrain.AttachAsync"/>
    [AlwaysInterleave]
    Task<SessionTicket?> AttachAsync(long sessionId, byte[] password, SessionOpening opening);

    /// <inheritdoc cref="ISessionGrain.CloseAsync"/>
    [AlwaysInterleave]
    Task CloseAsync(SessionTicket ticket);
}
