using System.Globalization;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Modes;
using Coordination.Server.Background;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Hosting.Monitoring;

/// <summary>The state of a silo, from which readiness, findings and metrics follow.</summary>
internal sealed record HealthSnapshot(
    bool HasStoppedWriting, string? Obstacle, ServingMode Mode, bool IsDraining, bool IsLogUnavailable, bool IsLogWritable,
    bool HasRoomToGrow, bool HasRoomOnDisk);

/// <summary>Reads the health of a silo.</summary>
internal sealed class SiloHealth(
    CommitLoop commits, ILog log, WritePipeline pipeline, ServingState serving, SessionTracker tracker, BackgroundTasks tasks,
    SiloMode mode, ModeHealth modeHealth, OrleansSupervisor orleans)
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
        var state => (true, string.Join('\n', DescribeProblems(state).Concat(DescribeOrleans()).DefaultIfEmpty("ready"))),
    };

    private static string Describe(BackgroundTask task) => string.Create(
        CultureInfo.InvariantCulture,
        $"degraded: {task.Name} has been failing for {task.FailingFor.TotalSeconds:0} s: {task.Problem}");

    private IEnumerable<string> DescribeProblems(HealthSnapshot state) => state switch
    {
        { IsLogWritable: false } => ["degraded: the log cannot be written, probably because the disk is full; writes fail"],
        { HasRoomOnDisk: false } => ["degraded: the disk is full; creates and growing sets can fail"],
        { HasRoomToGrow: false } => ["degraded: memory use is above --memory-hard-limit; creates and growing sets fail"],
        _ => ReadConditions().Where(static task => task.IsStuck).Select(Describe),
    };

    // ZooKeeper clients must not wait for Orleans, so only the text tells a rolling restart to wait. The image's health check fails
    // for "starting", which lasts at most a minute: an Orleans that cannot start must not keep a container unhealthy.
    private IEnumerable<string> DescribeOrleans()
    {
        if (!mode.Setup.RunsOrleans || orleans.Running is not null)
            return [];
        string state = orleans.FirstStart.IsCompleted ? "degraded" : "starting";
        return [$"{state}: Orleans is starting; only ZooKeeper clients are served"];
    }
}
