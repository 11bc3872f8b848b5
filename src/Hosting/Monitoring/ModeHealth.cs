using Coordination.Server.Cluster;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Hosting.Monitoring;

/// <summary>A mode's part of the health of its silo. This class is that of a silo whose log is on its own disk.</summary>
internal class ModeHealth(CommitMetrics commits)
{
    /// <summary>Why the silo is not ready although it may serve clients; null if nothing prevents that.</summary>
    public virtual string? Obstacle => null;

    /// <summary>Checks that degrade the silo while they fail. The mode has findings of its own for them.</summary>
    public virtual IEnumerable<BackgroundTask> Conditions => [];

    public virtual bool FlushesInDatabase => false;

    /// <summary>Whether a finding of the mode reports a flush that hangs.</summary>
    public virtual bool ReportsStall => false;

    /// <summary>How long the current flush has taken, if only the commit waits for it.</summary>
    public virtual TimeSpan RunningFlush => commits.RunningAppend;

    /// <summary>The time of the current or the last flush of a member; null without Raft.</summary>
    public virtual TimeSpan? MemberFlushTime => null;

    /// <summary>The number of elections since the start of the member; null without Raft.</summary>
    public virtual long? Elections => null;

    /// <summary>What the operator should do about a silo that has vanished.</summary>
    public virtual string HowToStart(int silo) => "Start it, or another silo.";

    public virtual bool IsExpected(int silo) => true;

    /// <summary>The members of an ensemble whose silos are not registered.</summary>
    public virtual IEnumerable<ClusterMember> FindAbsent() => [];

    /// <summary>Returns the flushes since the last call with their average time in ms, and measures the links.</summary>
    /// <param name="count">The number of commits since then.</param>
    /// <param name="average">Their average time in ms.</param>
    public virtual (long Count, double Time) TakeFlushes(long count, double average) => (count, average);
}
