using Coordination.Storage.Backups;
using Coordination.Storage.Reading;

namespace Coordination.Cluster.Tests.Histories.Logs;

/// <summary>Reads the log of running silos from their database or their folders.</summary>
/// <remarks>Only the founder of an ensemble, its first silo, has the log from the first row. That of the others begins with the
/// checkpoint that they received. So a test must not trim the founder's log, or replace its folder, unless it keeps a
/// <see cref="LogArchive"/>.</remarks>
internal static class ClusterLog
{
    /// <param name="cluster">The cluster.</param>
    /// <param name="database">The database that has replaced that of the cluster, if any.</param>
    /// <param name="archive">The earlier rows of an ensemble whose folders were replaced.</param>
    public static async Task<CommittedLog> ReadAsync(
        ITestCluster cluster, PostgresServer? database = null, LogArchive? archive = null)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        // A member stores its commit index with later rows, such as those of the session that this opens.
        if (cluster.Mode == ClusterMode.Ensemble)
            await cluster.Silos[0].WaitUntilReadyAsync();
        if (archive is not null)
        {
            await archive.SaveAsync();
            return CommittedLog.Of(archive.Rows);
        }
        if (cluster is not PostgresCluster shared)
        {
            using var folder = StoredFolder.OpenInUse(cluster.Silos[0].DataDirectory);
            return CommittedLog.Of([.. folder.Read(default, timeout.Token)]);
        }
        await using var store =
            await StoreReader.OpenDatabaseAsync((database ?? shared.Database).ConnectionString, shared.Name, timeout.Token);
        return CommittedLog.Of(await store.Log.ReadAsync(default, timeout.Token).ToListAsync(timeout.Token));
    }

    /// <summary>Checks that the members of an ensemble have committed the same rows.</summary>
    public static async Task AssertCopiesAgreeAsync(ITestCluster cluster, IEnumerable<SiloProcess> silos)
    {
        if (cluster.Mode != ClusterMode.Ensemble)
            return;
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        using var founder = StoredFolder.OpenInUse(cluster.Silos[0].DataDirectory);
        foreach (var silo in silos)
        {
            using var other = StoredFolder.OpenInUse(silo.DataDirectory);
            var (first, second) = (founder.ReadTail(), other.ReadTail());
            // The read throws unless the last committed row of one log, whose checksum covers all rows, is in the other.
            var (longer, shorter) = second.Position >= first.Position ? (other, first) : (founder, second);
            await longer.ReadAsync(shorter, timeout.Token).CountAsync(timeout.Token);
        }
    }
}
