using Coordination.Ensemble.Repairing;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Monitoring;
using Coordination.Inspection.Diagnosing;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Storage;

namespace Coordination.Hosting.Ensembles;

/// <summary>Shows damage, and trees that differ, in the health check, the metrics and the console.</summary>
internal sealed partial class RepairMonitor(
    FolderHealth health, BackgroundTasks tasks, TimeProvider time, ILogger<RepairMonitor> logger) : IChecks
{
    private static readonly TimeSpan _poll = TimeSpan.FromSeconds(2);

    private readonly BackgroundTask _verification = new("verification of the data folder", time);
    private readonly BackgroundTask _comparison = new("comparison of the trees", time);

    /// <inheritdoc cref="ModeHealth.Conditions"/>
    public IEnumerable<BackgroundTask> Conditions => [_verification, _comparison];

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
        tasks.Add(health.Verifier);
        var task = tasks.Get("report of damage");
        using var timer = new PeriodicTimer(_poll);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            task.Progressed(_poll);
            Show(_verification, health.Cause);
            string? difference = health.Digests.Differing is [_, ..] servers
                ? $"the tree of this server differs from that of server {string.Join(" and ", servers)}"
                : null;
            if (difference is not null && difference != _comparison.Cause)
                LogDifference(difference);
            Show(_comparison, difference);
        }
    }

    public IEnumerable<Finding> Find(string address)
    {
        if (_comparison.IsStuck)
        {
            yield return TaskChecks.Describe(_comparison, address, static (text, evidence) => Finding.Critical(
                Causes.DifferentTree, text, evidence,
                "Run coordination ensemble status, and restart the server that differs from all others."));
        }
        if (_verification.IsStuck)
        {
            yield return TaskChecks.Describe(_verification, address, static (text, evidence) => Finding.Critical(
                Causes.Damaged, text, evidence, "Check that disk. Until the repair ends, stop no other server."));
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
