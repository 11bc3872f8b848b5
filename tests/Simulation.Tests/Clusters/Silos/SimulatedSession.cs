using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;

namespace Coordination.Simulation.Tests.Clusters.Silos;

/// <summary>A session grain without the Orleans runtime: it has the same writes, but no reminder.</summary>
internal sealed class SimulatedSession(long id, SimulatedSilo silo) : ISessionGrain
{
    /// <inheritdoc/>
    public Task<SessionTicket> OpenAsync(SessionOpening opening) => silo.SessionWriter.OpenAsync(id, opening);

    /// <inheritdoc/>
    public Task<SessionTicket?> AttachAsync(byte[] password, SessionOpening opening) =>
        silo.SessionWriter.AttachAsync(id, password, opening);

    /// <inheritdoc/>
    public Task<bool> PingAsync(long attachZxid) => throw new NotSupportedException();

    /// <inheritdoc/>
    public async Task CloseAsync(long attachZxid)
    {
        if (!await silo.SessionWriter.CloseAsync(id, attachZxid))
            throw new ZnodeException(ErrorCode.SessionMoved, $"session 0x{id:x}");
    }

    /// <inheritdoc/>
    public Task<bool> ExpireAsync(long attachZxid)
    {
        silo.World.Checker.ExpirationDecided(silo, id);
        return silo.SessionWriter.CloseAsync(id, attachZxid);
    }
}
