using Coordination.Ensemble.Health;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Store;
using Coordination.Hosting.Monitoring;
using Coordination.Server;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Ensembles;

/// <summary>The metrics of a member. Those without the prefix <c>ensemble_</c> have ZooKeeper's names and meanings.</summary>
/// <remarks>They count from the start of the process, because the member continues when its silo starts again.</remarks>
internal sealed class EnsembleMonitor(EnsembleStore store, FolderHealth folder) : IEnsembleMonitor, IMetricSource
{
    public IEnumerable<KeyValuePair<string, object>> AllValues()
    {
        var status = store.Status;
        foreach (var (name, _, value) in Values(status))
            yield return new(name, value);
        foreach (var (name, value) in RepairMonitor.ReadMetrics(folder).SelectMany(static metric => metric.Samples))
            yield return new(name, value);
        foreach (var (name, (count, sum, min, max)) in Summaries(status))
        {
            yield return new($"avg_{name}", Math.Round(sum.TotalMilliseconds / Math.Max(1, count), 4));
            yield return new($"min_{name}", (long)min.TotalMilliseconds);
            yield return new($"max_{name}", (long)max.TotalMilliseconds);
            yield return new($"cnt_{name}", count);
            yield return new($"sum_{name}", (long)sum.TotalMilliseconds);
        }
    }

    public IEnumerable<Metric> ReadMetrics()
    {
        var status = store.Status;
        foreach (var (name, type, value) in Values(status))
            yield return Metric.Of(name, type, ServerMonitor.TextOf(value));
        foreach (var (name, times) in Summaries(status))
        {
            yield return new Metric(
                name, "summary",
                [($"{name}_count", times.Count), ($"{name}_sum", ServerMonitor.TextOf(times.Sum.TotalMilliseconds))]);
        }
        foreach (var metric in RepairMonitor.ReadMetrics(folder))
            yield return metric;
    }

    private static IEnumerable<(string Name, string Type, object Value)> Values(MemberStatus status)
    {
        yield return ("proposal_count", "counter", status.Proposals);
        yield return ("commit_count", "counter", status.Commits);
        yield return ("ensemble_last_flush_ms", "gauge", status.FlushTime.TotalMilliseconds);
        yield return ("ensemble_disk_stalled", "gauge", status.Disk == DiskState.Stalled ? 1 : 0);
        yield return ("ensemble_lag_rows", "gauge", status.LagRows);
        yield return ("ensemble_lag_ms", "gauge", (long)status.Lag.TotalMilliseconds);
        yield return ("ensemble_behind", "gauge", status.IsBehind ? 1 : 0);
        if (status.Leading is not { } leading)
            yield break;
        yield return ("leader_uptime", "gauge", (long)leading.Uptime.TotalMilliseconds);
        yield return ("ensemble_missing_voters", "gauge", leading.MissingVoters.Count);
    }

    private static (string Name, Durations Times)[] Summaries(MemberStatus status) =>
        [("election_time", status.Elections), ("ensemble_flush_time", status.Flushes)];
}
