using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>The notifications between silos, some of which are lost.</summary>
/// <param name="process">The silo's process.</param>
/// <param name="all">The notifications of all silos.</param>
/// <param name="network">The source of their latency.</param>
internal sealed class SimulatedNotices(SimulatedProcess process, List<SimulatedNotices> all, DatabaseNetwork network) : ILogNotices
{
    private const double Loss = 0.1;

    private TaskCompletionSource<long>? _noticed;

    public SimulatedProcess Process => process;

    /// <inheritdoc/>
    public void Announce(long zxid)
    {
        foreach (var other in all)
        {
            if (!process.Simulator.Happens(Loss))
                other.NoticeAfter(network.Latency() + network.Latency(), zxid);
        }
    }

    /// <inheritdoc/>
    public Task<long> WaitAsync(TimeSpan longest, CancellationToken cancellationToken)
    {
        var noticed = _noticed = new TaskCompletionSource<long>();
        process.Schedule(longest, () => noticed.TrySetResult(0));
        return noticed.Task.WaitAsync(cancellationToken);
    }

    private void NoticeAfter(TimeSpan delay, long zxid) => process.Schedule(delay, () => _noticed?.TrySetResult(zxid));
}
