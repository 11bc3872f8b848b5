namespace Coordination.Inspection.Trees;

/// <summary>Keeps several requests in flight and returns their results in order.</summary>
internal static class ReadAhead
{
    public const int MaxInFlight = 128;

    public static async IAsyncEnumerable<(TItem Item, TResult Result)> SelectAsync<TItem, TResult>(
        IEnumerable<TItem> items, Func<TItem, Task<TResult>> read)
    {
        var reads = new Queue<(TItem Item, Task<TResult> Read)>();
        foreach (var item in items)
        {
            if (reads.Count == MaxInFlight)
            {
                var (first, result) = reads.Dequeue();
                yield return (first, await result);
            }
            reads.Enqueue((item, read(item)));
        }
        while (reads.TryDequeue(out var next))
            yield return (next.Item, await next.Read);
    }
}
