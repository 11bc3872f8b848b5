using Coordination.Server.Memory;

namespace Coordination.Server.History;

/// <summary>The part of a lease for one table of a search. It keeps its largest size until the lease ends.</summary>
internal sealed class GrowingReservation(LogReadRoom.Lease lease)
{
    private long _bytes;

    /// <inheritdoc cref="LogReadRoom.Lease.ReserveAsync" path="/exception"/>
    public async ValueTask GrowToAsync(long bytes, CancellationToken cancellationToken)
    {
        if (bytes <= _bytes)
            return;
        await lease.GrowAsync(bytes - _bytes, cancellationToken);
        _bytes = bytes;
    }
}
