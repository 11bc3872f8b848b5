using System.Net;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Injects random faults into a cluster, which it owns.</summary>
internal interface IFaults : IAsyncDisposable
{
    /// <summary>The tick, the lease and the arguments of all silos in these runs. Unused containers are deleted soon.</summary>
    static ClusterOptions Options { get; } = new()
    {
        Lease = TimeSpan.FromSeconds(2),
        Arguments = static _ => ["--container-check-interval", "300"],
    };

    ITestCluster Cluster { get; }

    /// <summary>The addresses for clients.</summary>
    IReadOnlyList<IPEndPoint> EndPoints => Cluster.EndPoints;

    TimeSpan SessionTimeout => 8 * Cluster.Options.TickTime;

    /// <summary>Whether the database can be replaced by one without the last writes.</summary>
    bool MayLoseWrites => false;

    /// <summary>The current database, if there is one.</summary>
    PostgresServer? Database => null;

    /// <summary>The writes that were lost with a database; null if there were none.</summary>
    Loss? Loss => null;

    /// <summary>The earlier rows of the log, if the faults replace folders.</summary>
    LogArchive? Archive => null;

    /// <summary>Waits until all silos forward to the log grain, if they are configured to.</summary>
    Task WaitForTermAsync(FaultLog faultLog) => Task.CompletedTask;

    /// <summary>Injects random faults until cancellation, and then waits until the silos have recovered.</summary>
    Task InjectAsync(FaultLog faultLog, Random random, CancellationToken stopping);
}
