namespace Coordination.WebConsole.Reading;

/// <summary>One limit of a quota.</summary>
public sealed record QuotaLimit(bool IsBytes, bool IsHard, long Used, long Limit);

/// <summary>The quota that applies to a znode.</summary>
/// <param name="Path">The root of the subtree that has the quota.</param>
/// <param name="Limits">Its limits.</param>
public sealed record QuotaUsage(string Path, IReadOnlyList<QuotaLimit> Limits)
{
    private const string Folder = "/zookeeper/quota";

    /// <returns>Null if there is no quota, or if it may not be read.</returns>
    internal static async Task<QuotaUsage?> ReadAsync(ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            string current = "";
            foreach (string name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
            {
                current += $"/{name}";
                if (await client.ExistsAsync(Folder + current, cancellationToken) is null)
                    return null;
                if (await client.ExistsAsync($"{Folder}{current}/zookeeper_limits", cancellationToken) is not null)
                    return Of(current, await ParseAsync(current, "limits"), await ParseAsync(current, "stats"));
            }
            return null;
        }
        catch (Exception e) when (e is NoNodeException or AccessDeniedException)
        {
            return null;
        }

        async Task<QuotaLimits> ParseAsync(string root, string kind) => QuotaLimits.Parse(
            (await client.GetDataAsync($"{Folder}{root}/zookeeper_{kind}", cancellationToken)).Data.Span);
    }

    private static QuotaUsage Of(string path, QuotaLimits limits, QuotaLimits used)
    {
        QuotaLimit[] all =
        [
            new(false, false, used.Count, limits.Count), new(false, true, used.Count, limits.HardCount),
            new(true, false, used.Bytes, limits.Bytes), new(true, true, used.Bytes, limits.HardBytes),
        ];
        return new QuotaUsage(path, [.. all.Where(static limit => limit.Limit >= 0)]);
    }
}
