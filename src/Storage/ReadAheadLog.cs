using System.Runtime.CompilerServices;

namespace Coordination.Storage;

/// <summary>Reads and checks the next rows of a log on the thread pool, while the caller applies the previous ones.</summary>
internal sealed class ReadAheadLog(ILogSource log) : ILogSource
{
    private const int ChunkRows = 4096;
    private const int ChunkBytes = 1 << 20;

    public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => log.ReadTailAsync(cancellationToken);

    public async IAsyncEnumerable<LogRow> ReadAsync(LogTail after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var rows = log.ReadAsync(after, ending.Token).GetAsyncEnumerator(ending.Token);
        var next = ReadChunkAsync(rows);
        try
        {
            while (await next is { Count: > 0 } chunk)
            {
                next = Task.Run(() => ReadChunkAsync(rows), CancellationToken.None);
                foreach (var row in chunk)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    yield return row;
                }
            }
        }
        finally
        {
            // The enumerator must not be disposed while it reads.
            await ending.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<List<LogRow>> ReadChunkAsync(IAsyncEnumerator<LogRow> rows)
    {
        var chunk = new List<LogRow>();
        long bytes = 0;
        while (chunk.Count < ChunkRows && bytes < ChunkBytes && await rows.MoveNextAsync())
        {
            chunk.Add(rows.Current);
            bytes += rows.Current.Body.Length;
        }
        return chunk;
    }
}
