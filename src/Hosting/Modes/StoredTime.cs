using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.Storage.Postgres;

namespace Coordination.Hosting.Modes;

/// <summary>Lets the leader store the time in PostgreSQL, from which the next <see cref="EpochSkip"/> counts.</summary>
internal sealed class StoredTime(PostgresDatabase database, ClusterView cluster, TimeProvider time)
{
    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(EpochSkip.StoreInterval, time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            try
            {
                if (cluster.IsLeader)
                    await database.StoreTimeAsync(cancellationToken);
            }
            catch (LogUnavailableException)
            {
                // Other tasks report the outage. An old time only makes the skip larger.
            }
        }
    }
}
