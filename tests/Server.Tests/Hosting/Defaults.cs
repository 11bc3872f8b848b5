using Coordination.Engine.Validation;
using Coordination.Server.Background;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Fairness;
using Coordination.Server.Memory;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Hosting;

/// <summary>Builds parts of a silo with the dependencies that a test does not observe. The simulation uses it too.</summary>
internal static class Defaults
{
    public static WritePipeline Pipeline(
        Replica replica, TimeProvider time, WriteValidator? validator = null, ILogger? logger = null, MemoryLimits? limits = null)
    {
        validator ??= new WriteValidator(replica.State, replica.Identity);
        logger ??= NullLogger.Instance;
        limits ??= MemoryLimits.Default;
        return new WritePipeline(replica, time, validator, PipelineCapacity.DefaultMaxRequests, logger, limits);
    }

    public static SiloWriter Writer(WritePipeline pipeline, Replica replica, TimeProvider time)
    {
        var admission = new WriteAdmission(replica, new SlowedClients(time), MemoryLimits.Default, time);
        return new SiloWriter(pipeline, new GrainAdmission(admission, new MemoryBudget(MemoryLimits.Default, replica)));
    }

    /// <summary>Returns a checkpointer that by default cannot measure its disk, like that of a silo on PostgreSQL.</summary>
    public static Checkpointer Checkpointer(
        ILog log, ICheckpoint checkpoint, Replica replica, ClusterView cluster, CheckpointOptions options, TimeProvider time,
        ILogger<Checkpointer>? logger = null, BackgroundTasks? tasks = null, DiskSpaceMonitor? disk = null)
    {
        tasks ??= new BackgroundTasks(time);
        disk ??= new DiskSpaceMonitor(static () => null, tasks, replica.Idle, time, NullLogger<DiskSpaceMonitor>.Instance);
        logger ??= NullLogger<Checkpointer>.Instance;
        return new Checkpointer(log, checkpoint, replica, cluster, options, time, logger, tasks, disk);
    }
}
