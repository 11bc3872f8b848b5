using System.Collections.Immutable;
using System.Net;
using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>Learns from the readings of the table which client addresses belong to only one silo.</summary>
/// <remarks>Two rows with the same address usually show a restart. But silos on several machines all have the same loopback
/// address if their clients use TLS or Orleans. The heartbeat shows the difference: that of a restarted silo's old row has stopped
/// before the new row appears.</remarks>
internal sealed class SiloAddresses(IReadOnlyList<SiloRecord> previous, ImmutableHashSet<string> shared)
{
    public static SiloAddresses Empty { get; } = new([], []);

    /// <summary>Whether all rows with this address are incarnations of one silo, as far as the readings show.</summary>
    /// <remarks>Silos without a reachable address may all have the same one, each on its own machine.</remarks>
    public bool IdentifiesSilo(string address) => ConfigText.IsReachable(address) && !shared.Contains(address);

    public SiloAddresses After(IReadOnlyList<SiloRecord> reading) =>
        new([.. reading], shared.Union(reading.Where(RunsBesideNewerSilo).Select(static silo => silo.Entry.ClientAddress)));

    // An election in an ensemble raises the heartbeats of dead silos too. But a restarted server keeps its number there.
    private bool RunsBesideNewerSilo(SiloRecord silo) =>
        silo.Entry.IsUnpublished
        && IPEndPoint.TryParse(silo.Entry.ClientAddress, out var endPoint) && IPAddress.IsLoopback(endPoint.Address)
        && previous.Any(other =>
            other.Order > silo.Order && other.Number != silo.Number && other.Entry.ClientAddress == silo.Entry.ClientAddress)
        && previous.Any(before => before.Identity == silo.Identity && before.Heartbeat < silo.Heartbeat);
}
