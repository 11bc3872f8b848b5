using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Server.Background;
using Coordination.Server.Writing;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Cluster;

/// <summary>Raises the format level of the log when all silos support a higher one, if this silo is the leader.</summary>
/// <remarks>A silo that joins meanwhile and does not support the level finds the entry in the log, and stops with an error. The
/// operator can set a maximum below that of this version, so that silos of the previous version can be started again.</remarks>
internal sealed partial class FormatLevelKeeper(
    ClusterView cluster, Replica replica, SiloWriter writer, SiloLease lease, int maxLevel, TimeProvider time,
    ILogger<FormatLevelKeeper> logger, BackgroundTasks tasks)
{
    // A standalone silo gains only speed from the levels above the initial one. So a start writes nothing for them: that would
    // change the zxid of imported data, and close the way back before the new version has done any work.
    private const long StandaloneBytes = 16 << 20;

    // Several silos write in turns until the level is raised, which is several times slower.
    private static readonly TimeSpan _untilForwarding = TimeSpan.FromMilliseconds(100);

    private int MaxLevel =>
        cluster is StandaloneView && (maxLevel < LogFormat.DigestLevel || replica.AppliedBytes < StandaloneBytes)
            ? Math.Min(maxLevel, LogFormat.InitialLevel)
            : maxLevel;

    public Task RunAsync(CancellationToken cancellationToken) =>
        new LeaderTask(cluster, writer, lease, time, tasks.Get("format level"))
        {
            Interval = () => MaxLevel >= LogFormat.ForwardingLevel && replica.FormatLevel < MaxLevel
                ? _untilForwarding
                : lease.HeartbeatInterval,
        }.RunAsync(Due, raise => LogRaised(raise.Level), cancellationToken);

    private RaiseFormatLevelOperation? Due()
    {
        // The servers of an ensemble count also while they are down, because the ensemble needs them back.
        int supported = cluster.Silos.Select(silo => silo.Entry.FormatLevel)
            .Concat(cluster.Members.Select(member => member.FormatLevel)).Append(MaxLevel).Min();
        return supported > replica.FormatLevel ? new RaiseFormatLevelOperation(supported) : null;
    }

    [LoggerMessage(
        Level = LogLevel.Information, Message = "Raised the format level of the log to {Level}, which all silos support")]
    private partial void LogRaised(int level);
}
