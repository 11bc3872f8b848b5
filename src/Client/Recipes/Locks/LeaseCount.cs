using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Recipes;

/// <summary>The number of leases of a semaphore, as decimal text in a znode.</summary>
/// <param name="client">The client.</param>
/// <param name="path">The znode.</param>
/// <param name="logger">Receives the problems of the number; null for the client's log.</param>
internal sealed class LeaseCount(ICoordinationClient client, string path, ILogger? logger)
{
    private string? _reported;

    internal string Path => path;

    /// <returns>Null if the data is not a number from 0.</returns>
    internal static int? Parse(Znode znode) =>
        int.TryParse(znode.Text.Trim('\uFEFF').Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            ? count : null;

    /// <summary>Reads the number, and logs each new problem with it.</summary>
    /// <param name="watcher">Notified when the znode changes or appears; null for no watch.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>0 if it is missing or invalid.</returns>
    internal async Task<int> ReadAsync(Action<WatchEvent>? watcher, CancellationToken cancellationToken)
    {
        var znode = await Attempts.RunAsync(client, () => ReadZnodeAsync(watcher, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        int? count = znode is { } found ? Parse(found) : null;
        string? problem = count is not null ? null : znode is null ? "does not exist" : "is not a whole number from 0";
        if (Interlocked.Exchange(ref _reported, problem) != problem && problem is not null)
            new SchedulingLog(logger ?? RecipeLog.Of(client).Logger).CountIsInvalid(path, problem);
        return count ?? 0;
    }

    internal async Task WaitUntilPositiveAsync(CancellationToken cancellationToken)
    {
        var signal = new ChangeSignal();
        try
        {
            while (await ReadAsync(signal.Notify, cancellationToken).ConfigureAwait(false) == 0)
            {
                await signal.Changed.WaitAsync(cancellationToken).ConfigureAwait(false);
                signal.Reset();
            }
        }
        finally
        {
            client.Forget(path, signal.Notify);
        }
    }

    private async Task<Znode?> ReadZnodeAsync(Action<WatchEvent>? watcher, CancellationToken cancellationToken)
    {
        // Unlike getData, exists also watches a missing znode.
        if (watcher is not null && await client.ExistsAsync(path, watcher, cancellationToken).ConfigureAwait(false) is null)
            return null;
        return await OptionalRead.DataAsync(client, path, cancellationToken).ConfigureAwait(false);
    }
}
