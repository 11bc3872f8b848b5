using Coordination.Ensemble.Repairing;
using Coordination.Hosting.Monitoring;
using Coordination.Server;
using Coordination.Server.Background;

namespace Coordination.Hosting.Ensembles;

/// <summary>Shows damage, and trees that differ, in the health check, the metrics and the console.</summary>
internal sealed partial class RepairMonitor(FolderHealth health, BackgroundTasks tasks, ILogger<RepairMonitor> logger)
{
    public const string Verification = "verification of the data folder";
    public const string Comparison = "comparison of the trees";

    private static readonly TimeSpan _poll = TimeSpan.FromSeconds(2);

    /// <summary>Records the digest of a tree that is loaded, and then after each row.</summary>
    public static void RecordDigests(Replica replica, TreeDigests digests)
    {
        digests.Record(replica.Tail.Position, replica.State.Tree.Digest);
        // Only the thread that applies rows changes the tree, so it needs no lock.
        replica.RowApplied += row => digests.Record(row.Position, replica.State.Tree.Digest);
    }

    /// <summary>The metrics, which a server also has while its silo does not run.</summary>
    public static Metric[] ReadMetrics(FolderHealth health) =>
    [
        Metric.Gauge("ensemble_damaged", health.Cause is not null),
        Metric.Gauge("ensemble_digest_mismatch", health.Digests.Differing.Count > 0),
        Metric.Counter("ensemble_repairs_total", health.Repairs),
        Metric.Counter("ensemble_verifications_total", health.Verifications),
    ];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var (verification, comparison) = (tasks.Get(Verification), tasks.Get(Comparison));
        using var timer = new PeriodicTimer(_poll);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            Show(verification, health.Cause);
            string? difference = health.Digests.Differing is [_, ..] servers
                ? $"the tree of this server differs from that of server {string.Join(" and ", servers)}"
                : null;
            if (difference is not null && difference != comparison.Cause)
                LogDifference(difference);
            Show(comparison, difference);
        }
    }

    private static void Show(BackgroundTask task, string? problem)
    {
        if (problem is null)
            task.Succeeded();
        else
            task.Failed(problem);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Clients may read wrong data: {Difference}")]
    private partial void LogDifference(string difference);
}
