using System.Globalization;
using Coordination.Gateway.Serving;
using Coordination.Hosting.Modes;
using Coordination.Server.Background;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Hosting.Monitoring;

/// <summary>The state of a silo, from which readiness, findings and metrics follow.</summary>
internal sealed record HealthSnapshot(
    bool HasStoppedWriting, string? Obstacle, ServingMode Mode, bool IsDraining, bool IsLogUnavailable, bool IsLogWritable,
    bool HasRoomToGrow, bool HasRoomOnDisk);

/// <summary>Reads the health of a silo.</summary>
internal sealed class SiloHealth(
    CommitLoop commits, ILog log, WritePipeline pipeline, ServingState serving, SessionTracker tracker, BackgroundTasks tasks,
    SiloMode mode, ModeHealth modeHealth)
{
    public HealthSnapshot Read() => new(
        commits.Completion.IsCompleted, modeHealth.Obstacle, serving.Mode, serving.IsDraining,
        tracker.IsLogUnavailable(tracker.Now), log.IsWritable, pipeline.HasRoomToGrow, pipeline.HasRoomOnDisk);

    /// <summary>Everything that degrades the silo while it fails, by name.</summary>
    public IEnumerable<BackgroundTask> ReadConditions() =>
        tasks.All.Concat(modeHealth.Conditions).OrderBy(static task => task.Name, StringComparer.Ordinal);

    /// <summary>Whether a load balancer should send clients here, and the text of the health check.</summary>
    /// <remarks>A silo whose memory or disk is full is ready: its clients can still read, and delete what fills it.</remarks>
    public (bool IsReady, string Text) ReadReadiness() => Read() switch
    {
        { HasStoppedWriting: true } => (false, "the silo no longer writes the log"),
        { Obstacle: { } obstacle } => (false, obstacle),
        { Mode: ServingMode.ReadOnly } => (false, $"{mode.ReadOnlyCause.ForHealthCheck}; serving read-only clients only"),
        { Mode: ServingMode.None } => (false, "the lease expired or the log cannot be read; serving no clients"),
        { IsDraining: true } => (false, "draining: clients are still served; 'coordination drain --end' makes the silo ready"),
        { IsLogWritable: false } => (true, "degraded: the log cannot be written, probably because the disk is full; writes fail"),
        { HasRoomOnDisk: false } => (true, "degraded: the disk is full; creates and growing sets can fail"),
        { HasRoomToGrow: false } => (true, "degraded: memory use is above --memory-hard-limit; creates and growing sets fail"),
        _ => (true, string.Join(
            '\n', ReadConditions().Where(static task => task.IsStuck).Select(Describe).DefaultIfEmpty("ready"))),
    };

    private static string Describe(BackgroundTask task) => string.Create(
        CultureInfo.InvariantCulture,
        $"degraded: {task.Name} has been failing for {task.FailingFor.TotalSeconds:0} s: {task.Problem}");
}
