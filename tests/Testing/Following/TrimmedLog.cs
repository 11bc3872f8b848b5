using System.Net;
using Coordination.Testing.RawProtocol;

namespace Coordination.Testing.Following;

public static class TrimmedLog
{
    private const string Filled = "/filled";
    private const int ChunkSize = 1_000_000;

    // With less data, the silo does not update its checkpoint at once.
    private const int MinChunks = 18;
    private const int MaxChunks = 120;

    /// <summary>Silos with the minimum log retention.</summary>
    public static ClusterOptions Options { get; } =
        ClusterOptions.LongTimeouts with { Arguments = static _ => ["--log-retention", "1"] };

    /// <summary>Writes until all silos have trimmed the log beyond a zxid. Each member of an ensemble trims its own.</summary>
    public static async Task UntilItBeginsAfterAsync(ITestCluster cluster, long zxid)
    {
        foreach (var silo in cluster.Mode == ClusterMode.Ensemble ? cluster.EndPoints : cluster.EndPoints.Take(1))
            await UntilItBeginsAfterAsync(silo, zxid);
    }

    /// <summary>Writes until one silo has trimmed its log beyond a zxid.</summary>
    public static async Task UntilItBeginsAfterAsync(IPEndPoint silo, long zxid)
    {
        await using var writer = await RawZooKeeperClient.ConnectAsync(silo);
        writer.KeepAlive(TimeSpan.FromSeconds(1));
        await writer.CreateAsync(Filled, null);
        byte[] data = new byte[ChunkSize];
        for (int i = 0; i < MaxChunks; i++)
        {
            if (!(await writer.SetDataAsync(Filled, data)).IsOk)
                throw new InvalidOperationException("the log cannot be filled");
            if (i < MinChunks)
                continue;
            // A watch on a missing znode reports only whether the log still contains the zxid.
            await using var asking = await RawZooKeeperClient.ConnectAsync(silo);
            await asking.WatchZnodeFromAsync(1, "/missing", zxid);
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            if ((await asking.Updates.ReadAsync(timeout.Token)).Kind == ToldUpdateKind.HistoryLost)
                return;
            await asking.CloseSessionAsync();
            await Task.Delay(200);
        }
        throw new TimeoutException($"the log still reaches back to 0x{zxid:x}");
    }
}
