using Coordination.Server.Background;
using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>Finds running silos of a version that may not serve beside this one. Their entries lack the mark.</summary>
/// <remarks>A killed silo leaves its entry in the table. So an entry counts only if it appears, or if its heartbeat
/// moves.</remarks>
internal sealed class SiloVersionCheck
{
    /// <summary>Follows the options in the entry of each silo since 0.8.0. A silo of 0.8.0 opens its silo port to all peers while
    /// an entry has options without it.</summary>
    public const string Mark = " proves";

    // A silo that has missed so many heartbeats is still found when it sends the next one.
    private const int ObservedHeartbeats = 3;

    // The heartbeat of each unsupported silo at the last reading; null before the first reading.
    private Dictionary<Guid, long>? _heartbeats;

    /// <summary>Checks the table before this silo enters it. It waits only if the table has an unsupported entry.</summary>
    /// <exception cref="UnsupportedSiloException">Such a silo runs.</exception>
    public static async Task RunAsync(ISiloTable table, SiloLease lease, TimeProvider time, CancellationToken cancellationToken)
    {
        var check = new SiloVersionCheck();
        check.Observe(await table.ReadAsync(cancellationToken));
        for (int beat = 0; beat < ObservedHeartbeats && check._heartbeats!.Count > 0; beat++)
        {
            await Polling.PauseAsync(lease.HeartbeatInterval, time, cancellationToken);
            check.Observe(await table.ReadAsync(cancellationToken));
        }
    }

    /// <summary>Receives each reading of the table.</summary>
    /// <exception cref="UnsupportedSiloException">Such a silo runs.</exception>
    public void Observe(IReadOnlyList<SiloRecord> silos)
    {
        var unsupported = silos.Where(static silo => !HasMark(silo.Entry)).ToList();
        // An unsupported leader of an ensemble can drop the options of all entries when its own silo enters the table, as the last.
        if (unsupported.Where(IsRunning).MaxBy(static silo => silo.Order) is { } running)
            throw new UnsupportedSiloException(running);
        _heartbeats = unsupported.ToDictionary(static silo => silo.Identity, static silo => silo.Heartbeat);
    }

    private static bool HasMark(SiloEntry entry) => entry.Options?.Contains(Mark, StringComparison.Ordinal) == true;

    private bool IsRunning(SiloRecord silo) =>
        _heartbeats is not null && (!_heartbeats.TryGetValue(silo.Identity, out long last) || silo.HasHeartbeatAfter(last));
}
