using System.Globalization;
using Coordination.Gateway.Serving;
using Coordination.Hosting.Modes;
using Coordination.Server.Background;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Hosting.Monitoring;

/// <summary>A mode's part of the health of its silo.</summary>
internal interface IModeHealth
{
    /// <summary>Why the silo is not ready although it may serve clients; null if nothing prevents that.</summary>
    string? Obstacle { get; }
}

/// <summary>The state of a silo, from which readiness, findings and metrics follow.</summary>
internal sealed record HealthSnapshot(
    bool HasStoppedWriting, string? Obstacle, ServingMode Mode, bool IsDraining, bool IsLogUnavailable, bool IsLogWritable,
    bool HasRoomToGrow);

/// <summary>Reads the health of a silo.</summary>
internal sealed class SiloHealth(
    CommitLoop commits, ILog log, WritePipeline pipeline, ServingState serving, SessionTracker tracker, BackgroundTasks tasks,
    SiloMode mode, IEnumerable<IModeHealth> parts)
{
    public HealthSnapshot Read() => new(
        commits.Completion.IsCompleted, parts.Select(static part => part.Obstacle).FirstOrDefault(static text => text is not null),
        serving.Mode, serving.IsDraining, tracker.IsLogUnavailable(tracker.Now), log.IsWritable, pipeline.HasRoomToGrow);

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
        { HasRoomToGrow: false } => (true, "degraded: memory use is above --memory-hard-limit; creates and growing sets fail"),
        _ => (true, string.Join('\n', tasks.Stuck.Select(Describe).DefaultIfEmpty("ready"))),
    };

    private static string Describe(BackgroundTask task) => string.Create(
        CultureInfo.InvariantCulture,
        $"degraded: {task.Name} has been failing for {task.FailingFor.TotalSeconds:0} s: {task.Cause}");
}
