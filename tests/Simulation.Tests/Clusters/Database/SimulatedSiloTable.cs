using Coordination.Simulation.Tests.Clusters.Mutating;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>The table of silos from the view of a silo.</summary>
internal sealed class SimulatedSiloTable(SimulatedDatabase database, DatabaseLink link, Mutations mutations) : ISiloTable
{
    private SiloTimes? _own;

    /// <inheritdoc/>
    public Task<int> RegisterAsync(SiloEntry entry, CancellationToken cancellationToken)
    {
        _own = entry.Times;
        return link.CallAsync("entering", () => database.Enter(entry)).AsTask();
    }

    /// <inheritdoc/>
    public Task<bool> SendHeartbeatAsync(Guid identity, CancellationToken cancellationToken) =>
        link.CallAsync(null, () => database.Beat(identity), cancellationToken: cancellationToken).AsTask();

    /// <summary>When the database executed the last read.</summary>
    public TimeSpan LastReadAt { get; private set; }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<SiloRecord>> ReadAsync(CancellationToken cancellationToken)
    {
        var (silos, at) = await link.CallAsync(
            null, () => (database.Silos.ToArray(), database.Now), cancellationToken: cancellationToken);
        LastReadAt = at;
        return [.. silos.Select(
            silo => silo with { Entry = silo.Entry with { Times = mutations.TimesOf(silo.Entry.Times!, _own!) } })];
    }

    /// <inheritdoc/>
    public Task LeaveAsync(Guid identity, CancellationToken cancellationToken) => link.CallAsync(
        "leaving",
        () =>
        {
            database.Leave(identity);
            return true;
        }).AsTask();

    /// <inheritdoc/>
    public Task<bool> RemoveAsync(SiloRecord silo, CancellationToken cancellationToken) =>
        link.CallAsync("removing a silo", () => database.Remove(silo), cancellationToken: cancellationToken).AsTask();
}
