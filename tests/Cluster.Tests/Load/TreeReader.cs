using Coordination.Cluster.Tests.Histories.Clients;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Load;

/// <summary>Reads all znodes of a load at one silo. The reads become part of the history, so the checker finds a silo whose tree
/// differs from the log.</summary>
internal static class TreeReader
{
    /// <returns>The zxid of the sync before the reads.</returns>
    public static async Task<long> ReadAsync(SiloProcess silo, RunHistory history)
    {
        long? zxid = null;
        await Wait.UntilAsync(
            async () => (zxid = await TryReadAsync(silo, history)) is not null,
            () => $"{silo.HostAndPort} does not return its tree:\n{silo.Output}");
        return zxid!.Value;
    }

    // Returns null if the connection was lost. The responses before that are checked, too.
    private static async Task<long?> TryReadAsync(SiloProcess silo, RunHistory history)
    {
        await silo.WaitUntilReadyAsync();
        try
        {
            await using var connection = await RecordedConnection.OpenAsync(silo.ClientEndPoint, new(), history, null);
            connection.History.Session.IsAbandoned = true;
            var sync = await connection.SendAsync(new SyncRequest(RequestSource.Root));
            bool isComplete = IsAnswered(sync) && await ReadAllAsync(connection);
            await connection.SendAsync(new CloseRequest());
            return isComplete ? sync.Response!.Zxid : null;
        }
        catch (Exception failure) when (failure is ConnectionLostException or TimeoutException)
        {
            return null;
        }
    }

    private static async Task<bool> ReadAllAsync(RecordedConnection connection)
    {
        for (var paths = new Queue<string>([RequestSource.Root]); paths.TryDequeue(out string? path);)
        {
            var data = await connection.SendAsync(new ReadRequest(ReadKind.Data, path));
            if (!IsAnswered(data))
                return false;
            if (data.Response!.Stat is not { NumChildren: > 0 })
                continue;
            var children = await connection.SendAsync(new ReadRequest(ReadKind.Children, path));
            if (!IsAnswered(children))
                return false;
            foreach (string name in children.Response!.Children ?? [])
                paths.Enqueue($"{path}/{name}");
        }
        return true;
    }

    private static bool IsAnswered(Operation operation) => operation.Response is { IsServiceError: false };
}
