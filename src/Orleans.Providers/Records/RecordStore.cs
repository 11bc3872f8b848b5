using Coordination.Client;
using Coordination.Protocol;
using Orleans.Configuration;

namespace Coordination.Providers.Records;

/// <summary>A znode's data with its ETag.</summary>
internal sealed record Record(string Path, ReadOnlyMemory<byte> Data, string ETag)
{
    /// <summary>The zxid of the last change. Unlike a version, it does not repeat after a delete and a new create.</summary>
    public static string ETagOf(Stat stat) => $"{stat.Mzxid:x}";
}

/// <summary>Reads and changes the znodes of one provider, and retries until its timeout.</summary>
internal sealed class RecordStore(ICoordinationClient client, CoordinationProviderOptions options)
{
    // Reminders and heartbeats have about 200 bytes. A response stays below the limit of 64 MB even with records of 200 kB.
    private const int ReadsPerRequest = 256;

    // Each wait for a response costs as much CPU time as a hundred reads. The limit keeps the waits of other requests short.
    private const int RequestsInFlight = 4;

    private readonly SharedSync _sync = new(client);
    private readonly CreateOptions _creation = options.Acl is { } acl ? new() { Acl = [.. acl] } : CreateOptions.Persistent;

    public ICoordinationClient Client => client;

    /// <summary>The provider's root, without a final slash.</summary>
    public string Root { get; } = options.Root.TrimEnd('/');

    /// <summary>Makes later reads reflect all acknowledged writes.</summary>
    public Task SyncAsync(CancellationToken cancellationToken) => SyncAsync(options.OperationTimeout, cancellationToken);

    public Task SyncAsync(TimeSpan timeout, CancellationToken cancellationToken) => Retrier.RunAsync(
        client, "respond", timeout,
        async token =>
        {
            await _sync.WaitAsync(token).ConfigureAwait(false);
            return true;
        },
        cancellationToken);

    /// <summary>Reads the latest value of a znode; null if it does not exist.</summary>
    public Task<Record?> ReadAsync(string path, CancellationToken cancellationToken) => ReadOrDefaultAsync<Record?>(
        path, null,
        async token =>
        {
            await _sync.WaitAsync(token).ConfigureAwait(false);
            // In a batch, because a missing znode would fail a single read, and show as an error in traces.
            var results = await ReadExistingAsync([path], static (batch, one) => batch.GetData(one), token).ConfigureAwait(false);
            return RecordsOf(results).SingleOrDefault();
        },
        cancellationToken);

    /// <summary>Lists the children of a znode, as of the last sync or later.</summary>
    public Task<IReadOnlyList<string>> ListAsync(string path, CancellationToken cancellationToken) => ReadOrDefaultAsync(
        path, [], async token => (await client.GetChildrenAsync(path, token).ConfigureAwait(false)).Names, cancellationToken);

    /// <summary>Reads the children of some znodes whose names have a prefix, as of the last sync or later.</summary>
    /// <remarks>The znodes share their requests, because most buckets have only one or two records.</remarks>
    public async Task<List<Record>> ReadChildrenAsync(string[] parents, string prefix, CancellationToken cancellationToken)
    {
        var lists = await ReadAllAsync(parents, static (batch, path) => batch.GetChildren(path), cancellationToken)
            .ConfigureAwait(false);
        var paths = lists.OfType<ChildrenRead>().SelectMany(list =>
            list.Names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => $"{list.Path}/{name}"));
        var results = await ReadAllAsync(paths, static (batch, path) => batch.GetData(path), cancellationToken)
            .ConfigureAwait(false);
        return [.. RecordsOf(results)];
    }

    /// <summary>Creates, sets or deletes a znode, if it has an ETag.</summary>
    /// <param name="path">The znode. Missing parents are created.</param>
    /// <param name="data">The new data, with a unique id if the write has a condition; null deletes the znode.</param>
    /// <param name="etag">The expected ETag, null if the znode must not exist, or <see cref="RecordChange.AnyETag"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still be applied.</param>
    public Task<ChangeResult> ChangeAsync(string path, byte[]? data, string? etag, CancellationToken cancellationToken) =>
        Retrier.RunAsync(
            client, $"confirm the {(data is null ? "deletion" : "write")} of {path}", options.OperationTimeout,
            new RecordChange(client, _sync, _creation, path, data, etag).AttemptAsync, cancellationToken);

    /// <summary>Deletes a znode, whatever its ETag.</summary>
    public Task DeleteAsync(string path, CancellationToken cancellationToken) =>
        ChangeAsync(path, null, RecordChange.AnyETag, cancellationToken);

    private static IEnumerable<Record> RecordsOf(IEnumerable<ReadResult> results) =>
        results.OfType<DataRead>().Select(static read => new Record(read.Path, read.Znode.Data, Record.ETagOf(read.Znode.Stat)));

    private async Task<List<ReadResult>> ReadAllAsync(
        IEnumerable<string> paths, Func<ReadBatch, string, ReadBatch> add, CancellationToken cancellationToken)
    {
        var results = new List<ReadResult>();
        foreach (string[] group in paths.Chunk(ReadsPerRequest * RequestsInFlight))
        {
            var responses = await ReadOrDefaultAsync(
                group[0], [], token => Task.WhenAll(group.Chunk(ReadsPerRequest).Select(one => ReadExistingAsync(one, add, token))),
                cancellationToken).ConfigureAwait(false);
            Array.ForEach(responses, results.AddRange);
        }
        return results;
    }

    private async Task<IReadOnlyList<ReadResult>> ReadExistingAsync(
        IEnumerable<string> paths, Func<ReadBatch, string, ReadBatch> add, CancellationToken cancellationToken)
    {
        var results = await paths.Aggregate(client.BeginRead(), add).ReadAsync(cancellationToken).ConfigureAwait(false);
        if (results.OfType<ReadFailed>().FirstOrDefault(static read => read.Reason is not NoNodeException) is { } failed)
            throw failed.Reason;
        return results;
    }

    private Task<T> ReadOrDefaultAsync<T>(
        string path, T missing, Func<CancellationToken, Task<T>> read, CancellationToken cancellationToken) => Retrier.RunAsync(
        client, $"read {path}", options.OperationTimeout,
        async token =>
        {
            try
            {
                return await read(token).ConfigureAwait(false);
            }
            catch (NoNodeException)
            {
                return missing;
            }
        },
        cancellationToken);
}
