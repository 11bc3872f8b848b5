using System.Globalization;
using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The examples of docs/develop/recipes.md.</summary>
internal static class WatchingExamples
{
    public static async Task CacheAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        await client.EnsurePathAsync("/jobs/daily-clean/timeout", cancellationToken: cancellationToken);
        // example: cache
        await using var jobs = await ZnodeCache.StartAsync(
            client, "/jobs", CacheScope.Tree,
            change => Console.WriteLine($"{change.Path}: {change.Before?.Text ?? "none"} -> {change.Now?.Text ?? "none"}"),
            cancellationToken);
        await client.SetDataAsync("/jobs/daily-clean/timeout", "30", cancellationToken: cancellationToken);

        var snapshot = await jobs.WaitForOwnWritesAsync(cancellationToken); // Or jobs.Snapshot, which does not wait.
        foreach (string job in snapshot.GetChildren("/jobs"))
        {
            if (snapshot.TryGet($"/jobs/{job}/timeout", out var timeout))
                Console.WriteLine($"{job} has {timeout.Text} s at the zxid {snapshot.Zxid}");
        }
        // end
        Assert.Equal(["daily-clean"], jobs.GetChildren("/jobs"));
    }

    public static async Task CachedValueAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: cached
        await using var limit = await CachedValue.StartAsync(
            client, "/limits/runs", znode => Console.WriteLine($"the limit is {znode?.Text ?? "off"}"), cancellationToken);
        if (!await limit.TrySetAsync("100"u8.ToArray(), cancellationToken))
            Console.WriteLine("another client has changed the value");

        int maximum = limit.Current is { } known ? int.Parse(known.Text, CultureInfo.InvariantCulture) : int.MaxValue;
        // end
        Assert.Equal(100, maximum);
    }

    public static async Task WatchAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        await client.EnsurePathAsync("/conf", cancellationToken: cancellationToken);
        // example: watch
        await using var watch = await client.WatchAsync("/conf", AddWatchMode.PersistentRecursive, cancellationToken);
        var changing = client.SetDataAsync("/conf", "changed", cancellationToken: cancellationToken);
        await foreach (var change in watch.WithCancellation(cancellationToken))
        {
            // None: the connection was lost and the watch set again. Events may be missing, so read the data.
            if (change.Type == WatchEventType.None)
                continue;
            Console.WriteLine($"{change.Type} {change.Path}");
            break;
        }
        // end
        await changing;
    }

    public static async Task BeyondAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        await client.EnsurePathAsync("/quotas/daily-clean", cancellationToken: cancellationToken);
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var changing = ChangeAsync();
        // example: beyond
        var quotas = new Dictionary<string, ReadOnlyMemory<byte>?>();
        long processed = await CopyAsync();
        await foreach (var change in client.WatchChangesAsync("/quotas", processed, ChangeScope.Tree, cancellationToken))
        {
            if (change.Kind == ZnodeChangeKind.HistoryLost)
            {
                // Changes are missing: copy the tree again. Later changes follow.
                processed = await CopyAsync();
                continue;
            }
            if (change.Zxid <= processed && change.Zxid > 0)
                continue; // The copy contains it.
            if (change is { Kind: ZnodeChangeKind.DataSet, IsDataKnown: false })
            {
                // The data is withheld, because the ACL of that time is unknown.
                processed = await CopyAsync();
                continue;
            }
            if (change.Kind == ZnodeChangeKind.Deleted)
                quotas.Remove(change.Path);
            else if (change.IsDataKnown)
                quotas[change.Path] = change.Data;
            Console.WriteLine($"{change.Kind} {change.Path}, at {change.Time}");
            // Save this zxid to continue from it later, in this process or another.
            if (change.IsLastOfZxid)
                processed = change.Zxid;
            break;
        }
        await client.DeleteRecursiveAsync("/quotas", cancellationToken: cancellationToken);

        async Task<long> CopyAsync()
        {
            quotas.Clear();
            long zxid = client.LastZxidSeen; // For a znode without children.
            await foreach (var job in client.EnumerateChildrenAsync("/quotas", cancellationToken: cancellationToken))
            {
                if (job.Data is not null)
                    quotas[$"/quotas/{job.Name}"] = job.Data;
                zxid = job.AsOfZxid;
            }
            return zxid;
        }
        // end
        await enough.CancelAsync();
        await changing;
        Assert.Null(await client.ExistsAsync("/quotas", cancellationToken));

        async Task ChangeAsync()
        {
            while (!enough.IsCancellationRequested)
            {
                try
                {
                    await client.SetDataAsync("/quotas/daily-clean", "2 CPU", cancellationToken: cancellationToken);
                }
                catch (NoNodeException)
                {
                    return;
                }
            }
        }
    }
}
