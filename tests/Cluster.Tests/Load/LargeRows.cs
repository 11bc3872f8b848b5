using System.Net;
using Coordination.Engine.Log;
using Coordination.Storage.Reading;

namespace Coordination.Cluster.Tests.Load;

/// <summary>Brings a log to <see cref="LogFormat.DigestLevel"/>, as an application with large values does.</summary>
internal static class LargeRows
{
    /// <summary>Writes as much as a standalone silo needs to raise its level.</summary>
    public static async Task WriteAsync(IPEndPoint server)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(server);
        for (int i = 0; i < 20; i++)
            Assert.True((await client.SetDataAsync("/", new byte[900_000])).IsOk);
    }

    /// <summary>Writes until the log of the first silo has a row with a digest.</summary>
    public static async Task WriteUntilDigestedAsync(ITestCluster cluster)
    {
        await WriteAsync(cluster.EndPoints[0]);
        await using var client = await cluster.ConnectAsync(0);
        await Wait.UntilAsync(
            async () => (await client.SetDataAsync("/", new byte[10_000])).IsOk && await HasDigestAsync(cluster),
            () => $"no row has a digest:{cluster.Output}");
    }

    private static async Task<bool> HasDigestAsync(ITestCluster cluster)
    {
        if (cluster is PostgresCluster shared)
        {
            return await DatabaseQuery.QueryAsync<bool>(
                shared.Database, $"SELECT bool_or(get_byte(substr(body, 1, 1), 0) = 7) FROM \"{shared.Name}\".log");
        }
        using var log = IStoredLog.Open(cluster.Silos[0].DataDirectory, isInUse: true);
        return log.Read(log.ReadLastTrimmed(), long.MaxValue, default)
            .Any(static row => row.Body.Length < 100_000 && LogFormat.HasDigest(row.Body.Span));
    }
}
