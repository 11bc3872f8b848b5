using Coordination.Ensemble.Health;
using Coordination.Ensemble.Store;
using Coordination.Gateway.Serving;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Monitoring;
using Coordination.Inspection.Diagnosing;

namespace Coordination.Hosting.Ensembles;

/// <summary>Connects the health of the silo and that of its member.</summary>
internal sealed class EnsembleHealth(EnsembleStore store, ServingState serving, IHostApplicationLifetime lifetime)
    : IChecks, IModeHealth
{
    private static readonly TimeSpan _roundTripInterval = TimeSpan.FromSeconds(1);

    /// <summary>Why the other servers cannot rely on this one for their majority; null if they can.</summary>
    /// <remarks>Such a server may still serve clients. But while it is not ready, a rolling update stops no other one.</remarks>
    public string? Obstacle => ObstacleOf(store.Status);

    public MemberStatus Status => store.Status;

    /// <summary>Lets the member tell the others whether this silo serves, and measure its links, until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var (started, stopping) = (lifetime.ApplicationStarted, lifetime.ApplicationStopping);
        store.ReportServing(() =>
            started.IsCancellationRequested && !stopping.IsCancellationRequested && serving.Mode == ServingMode.ReadWrite);
        while (!cancellationToken.IsCancellationRequested)
        {
            store.MeasureRoundTrips();
            await Task.Delay(_roundTripInterval, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        store.ReportServing(null);
    }

    /// <inheritdoc cref="RoundTrips.Take"/>
    public Dictionary<int, TimeSpan> TakeRoundTrips() => store.TakeRoundTrips();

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
        foreach (int id in status.Leading?.MissingVoters ?? [])
        {
            yield return Finding.Critical(
                Causes.MissingServer, $"Server {id} does not confirm the writes of the leader.",
                $"It does not vote, does not respond to {address}, or is more than --disk-timeout behind.",
                "Run coordination ensemble status for the cause. Until then, stop no other server.");
        }
    }

    private static string Text(TimeSpan time) => $"{(long)time.TotalMilliseconds} ms";

    private string? ObstacleOf(MemberStatus status) =>
        status.Disk == DiskState.Stalled
            ? $"the disk is stalled: a flush in {store.Description} has not ended after {Text(status.FlushTime)}"
        : status.IsBehind
            ? $"the log in {store.Description} is {status.LagRows} rows and {Text(status.Lag)} behind the leader"
        : status.AwaitsVote ? "the server does not vote yet"
        : null;
}
