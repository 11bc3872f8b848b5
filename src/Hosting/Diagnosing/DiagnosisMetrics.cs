using System.Globalization;
using Coordination.Hosting.Monitoring;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Checkpoints;

namespace Coordination.Hosting.Diagnosing;

/// <summary>The findings as metrics, and the measurements behind them that no other metric has.</summary>
internal sealed class DiagnosisMetrics(
    SiloDiagnosis diagnosis, SlowLinks links, MembershipChecks membership, CertificateChecks certificates,
    Checkpointer checkpointer, DiskSpaceMonitor disk, TimeProvider time, ScheduledBackups? backups = null,
    ContinuousBackup? changes = null) : IMetricSource
{
    public IEnumerable<Metric> ReadMetrics()
    {
        var found = diagnosis.Find().Select(static finding => finding.Cause).ToHashSet();
        yield return Metric.Labelled(
            "diagnosis_finding", "gauge",
            Causes.OfSilo.Select(cause => ($"cause=\"{cause}\"", (object)(found.Contains(cause) ? 1 : 0))));
        var (now, space) = (time.GetUtcNow(), disk.Latest);
        (string Name, double? Value)[] gauges =
        [
            ("link_round_trip_ms", links.Longest?.TotalMilliseconds),
            ("vanished_silos", membership.Vanished.Count),
            ("checkpoint_lag_bytes", checkpointer.LagBytes),
            ("checkpoint_stalled_seconds", checkpointer.StalledFor.TotalSeconds),
            ("disk_size_bytes", space?.Size),
            ("disk_available_bytes", space?.Available),
            ("disk_reserve_bytes", space?.WarningThreshold),
            ("log_retention_bytes", checkpointer.Retention),
            ("backup_age_seconds", (now - backups?.Latest)?.TotalSeconds),
            ("backup_uncopied_age_seconds", changes?.UncopiedAge?.TotalSeconds),
            ("backup_changes_interval_seconds", changes?.Interval.TotalSeconds),
            ("certificate_expiry_seconds", (certificates.FirstExpiry - now)?.TotalSeconds),
        ];
        foreach (var (name, value) in gauges.Where(static gauge => gauge.Value is not null))
            yield return Metric.Gauge(name, string.Create(CultureInfo.InvariantCulture, $"{value:0.###}"));
    }
}
