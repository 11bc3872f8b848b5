using Coordination.Ensemble.Health;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Store;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Monitoring;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Server.Writing;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Hosting.Ensembles;

/// <summary>Connects the health of the silo and that of its member.</summary>
internal sealed class EnsembleHealth(
    EnsembleStore store, ServingState serving, IHostApplicationLifetime lifetime, CommitMetrics commits, RepairMonitor repairs,
    ClusterView cluster, VanishedSilos vanished, SampleHistory history, SlowLinks links, BackgroundTasks tasks)
    : ModeHealth(commits), IChecks
{
    private static readonly TimeSpan _roundTripInterval = TimeSpan.FromSeconds(1);

    // The member counts from before the start of its silo.
    private Durations _flushes = store.Status.Flushes;

    /// <summary>Why the other servers cannot rely on this one for their majority; null if they can.</summary>
    /// <remarks>Such a server may still serve clients. But while it is not ready, a rolling update stops no other one.</remarks>
    public override string? Obstacle => ObstacleOf(store.Status);

    public override IEnumerable<BackgroundTask> Conditions => repairs.Conditions;

    public override bool ReportsStall => store.Status.Disk == DiskState.Stalled;

    /// <summary>A commit also waits for the other servers.</summary>
    public override TimeSpan RunningFlush => TimeSpan.Zero;

    public override TimeSpan? MemberFlushTime => store.Status.FlushTime;

    public override long? Elections => store.Status.Elections.Count;

    public override string HowToStart(int silo) =>
        $"Start it, or read its log if it runs. If its data folder is lost, run coordination ensemble replace {silo}.";

    /// <summary>A server that was removed from its ensemble is no longer expected.</summary>
    public override bool IsExpected(int silo) => FindAbsent().Any(member => member.Id == silo);

    /// <summary>Lets the member tell the others whether this silo serves, and measure its links, until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var (started, stopping) = (lifetime.ApplicationStarted, lifetime.ApplicationStopping);
        store.ReportServing(() =>
            started.IsCancellationRequested && !stopping.IsCancellationRequested && serving.Mode == ServingMode.ReadWrite);
        var task = tasks.Get("measurement of the links");
        while (!cancellationToken.IsCancellationRequested)
        {
            task.Progressed(_roundTripInterval);
            store.MeasureRoundTrips();
            await Polling.PauseAsync(_roundTripInterval, TimeProvider.System, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        store.ReportServing(null);
    }

    public override (long Count, double Time) TakeFlushes(long count, double average)
    {
        links.Add(store.TakeRoundTrips().ToDictionary(static pair => $"server {pair.Key}", static pair => pair.Value));
        var before = _flushes;
        _flushes = store.Status.Flushes;
        long flushes = _flushes.Count - before.Count;
        return flushes <= 0 ? (0, double.NaN) : (flushes, (_flushes.Sum - before.Sum).TotalMilliseconds / flushes);
    }

    public IEnumerable<Finding> Find(string address)
    {
        var status = store.Status;
        if (ObstacleOf(status) is { } obstacle)
        {
            yield return Finding.Critical(
                status.Disk == DiskState.Stalled ? Causes.StalledDisk : Causes.Behind, $"On {address}, {obstacle}.",
                $"Its disk lacks {Amounts.Count(status.LagRows)} committed rows.",
                "Check its disk and its network. Until then, stop no other server.");
        }
        var unreplaced = store.State.Servers.Where(static server => server.Folder == EnsembleServer.UnreplacedFolder).ToList();
        foreach (var server in unreplaced)
        {
            yield return Finding.Warning(
                Causes.UnreplacedServer, $"Server {server.Id} at {server.Host} has not been replaced by a silo yet.",
                "Silos have taken over from ZooKeeper, and that server does not help them.",
                "Stop ZooKeeper there, and start a silo with --replace-zookeeper true. Until then, stop no other server.");
        }
        foreach (int id in (status.Leading?.MissingVoters ?? []).Except(unreplaced.Select(static server => server.Id)))
        {
            yield return Finding.Critical(
                Causes.MissingServer, $"Server {id} does not confirm the writes of the leader.",
                $"It does not vote, does not respond to {address}, or is more than --disk-timeout behind.",
                "Run coordination ensemble status for the cause. Until then, stop no other server.");
        }
        // The server of an ensemble is still needed when its silo has left.
        foreach (var member in FindAbsent().Where(
            member => vanished.All.All(silo => silo.Number != member.Id) && unreplaced.All(server => server.Id != member.Id)))
        {
            string place = member.ClientAddress is "" ? ConfigText.HostOf(member.PeerAddress) : member.ClientAddress;
            yield return Finding.Warning(
                Causes.MissingServer, $"Server {member.Id} at {place} does not serve clients.",
                "It is a member of the ensemble, but its silo is not registered.", HowToStart(member.Id));
        }
        if (Trends.FindFrequentElections(history) is var (count, within))
        {
            yield return Finding.Warning(
                Causes.FrequentElections, "The ensemble elects leaders frequently, and writes wait during each election.",
                $"{address} has seen {count} elections in the last {Amounts.Duration(within)}.",
                "Check the servers for restarts, pauses, CPU load, slow disks and lost packets, or raise --election-timeout.");
        }
    }

    private static string Text(TimeSpan time) => $"{(long)time.TotalMilliseconds} ms";

    public override IEnumerable<ClusterMember> FindAbsent() =>
        cluster.Members.Where(member => cluster.Silos.All(silo => silo.Number != member.Id))
            .Select(member => member with { ClientAddress = cluster.LastAddressOf(member.Id) ?? member.ClientAddress });

    private string? ObstacleOf(MemberStatus status) =>
        status.Disk == DiskState.Stalled
            ? $"the disk is stalled: a flush in {store.Description} has not ended after {Text(status.FlushTime)}"
        : status.IsBehind
            ? $"the log in {store.Description} is {status.LagRows} rows and {Text(status.Lag)} behind the leader"
        : status.AwaitsVote ? "the server does not vote yet"
        : null;
}
