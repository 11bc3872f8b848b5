namespace Coordination.WebConsole.Reading;

/// <summary>Limits a list of znodes by their number, and by the length of their names.</summary>
internal static class NamePages
{
    // One name can have a megabyte, and a request copies it several times until the response is complete.
    private const int MaxCharacters = 1_000_000;

    /// <summary>Takes the first items. The page includes the one that reaches the limit, so it is never empty.</summary>
    public static async Task<(List<T> Items, bool HasMore)> TakeAsync<T>(
        IAsyncEnumerable<T> items, Func<T, string> nameOf, int max, CancellationToken cancellationToken)
    {
        var page = new List<T>();
        long characters = 0;
        await foreach (var item in items.WithCancellation(cancellationToken))
        {
            if (page.Count == max || characters >= MaxCharacters)
                return (page, true);
            page.Add(item);
            characters += nameOf(item).Length;
        }
        return (page, false);
    }
}
