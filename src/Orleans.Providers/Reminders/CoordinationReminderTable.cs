using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using Coordination.Providers.Records;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Coordination.Providers.Reminders;

/// <summary>The reminders of an application, one znode each. A range of hashes is a range of buckets.</summary>
internal sealed partial class CoordinationReminderTable : IReminderTable
{
    private const int BitsBelowBucket = 32 - 4 * ZnodeLayout.BucketDigits;

    // Orleans reads all ranges of a silo at once. The limit is for all of them, so that other requests of the client wait little.
    private const int MaxConcurrentReads = 2;
    private const int BucketsPerRead = 256;

    private readonly SemaphoreSlim _bucketReads = new(MaxConcurrentReads);
    private readonly RecordStore _store;
    private readonly string _table;
    private readonly ILogger _logger;

    public CoordinationReminderTable(
        RecordStores stores, IOptions<ClusterOptions> cluster, ILogger<CoordinationReminderTable> logger)
    {
        _store = stores.Open<CoordinationReminderOptions>();
        _table = ZnodeLayout.Reminders(_store.Root, cluster.Value.ServiceId);
        _logger = logger;
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken) =>
        await _store.ReadAsync(ZnodeLayout.Reminder(_table, grainId, reminderName), cancellationToken).ConfigureAwait(false)
            is { } record ? Load(record) : null;

    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken)
    {
        string prefix = ZnodeLayout.ReminderPrefix(grainId);
        string bucket = ZnodeLayout.Bucket(_table, prefix);
        await _store.SyncAsync(cancellationToken).ConfigureAwait(false);
        var records = await _store.ReadChildrenAsync([bucket], prefix, cancellationToken).ConfigureAwait(false);
        return new ReminderTableData(records.Select(Load).Where(entry => entry.GrainId == grainId));
    }

    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        var entries = new ConcurrentQueue<ReminderEntry>();
        await ForEachRecordAsync(
            begin, end,
            record =>
            {
                if (TryLoad(record) is { } entry && IsInRange(entry.GrainId.GetUniformHashCode(), begin, end))
                    entries.Enqueue(entry);
                return Task.CompletedTask;
            },
            cancellationToken).ConfigureAwait(false);
        return new ReminderTableData(entries);
    }

    // The entry's ETag is no condition: Orleans has none when it updates a reminder.
    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        var grain = entry.GrainId;
        byte[] data = Stored.Serialize(
            new StoredReminder(Encode(grain.Type.Value), Encode(grain.Key), entry.ReminderName, entry.StartAt, entry.Period),
            StoredJson.Default.StoredReminder);
        string path = ZnodeLayout.Reminder(_table, grain, entry.ReminderName);
        var result = await _store.ChangeAsync(path, data, RecordChange.AnyETag, cancellationToken).ConfigureAwait(false);
        // For null, Orleans reports a race to the grain.
        return result.IsApplied ? result.ETag : null;
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken) =>
        eTag is not null
        && (await _store.ChangeAsync(ZnodeLayout.Reminder(_table, grainId, reminderName), null, eTag, cancellationToken)
            .ConfigureAwait(false)).IsApplied;

    public Task TestOnlyClearTable(CancellationToken cancellationToken) =>
        ForEachRecordAsync(0, 0, record => _store.DeleteAsync(record.Path, cancellationToken), cancellationToken);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, default);

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    public Task TestOnlyClearTable() => TestOnlyClearTable(CancellationToken.None);

    // A range excludes its beginning and wraps around. If both ends are equal, it is the whole ring.
    private static bool IsInRange(uint hash, uint begin, uint end) =>
        begin < end ? hash > begin && hash <= end : hash > begin || hash <= end;

    // A bucket and a range overlap if the bucket's last hash is in the range, or the range's last hash is in the bucket.
    private static bool Overlaps(string bucket, uint begin, uint end) =>
        bucket.Length == ZnodeLayout.BucketDigits
        && uint.TryParse(bucket, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint number)
        && (IsInRange(((number + 1) << BitsBelowBucket) - 1, begin, end) || end >> BitsBelowBucket == number);

    private static string Encode(IdSpan id)
    {
        byte[] bytes = id.AsSpan().ToArray();
        return Encoding.ASCII.GetString(WebUtility.UrlEncodeToBytes(bytes, 0, bytes.Length));
    }

    private static IdSpan Decode(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        return new IdSpan(WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length));
    }

    private static ReminderEntry Load(Record record)
    {
        var stored = Stored.Parse(record.Path, record.Data.Span, StoredJson.Default.StoredReminder);
        return new ReminderEntry
        {
            GrainId = new GrainId(new GrainType(Decode(stored.GrainType)), Decode(stored.GrainKey)),
            ReminderName = stored.Name,
            StartAt = stored.Start,
            Period = stored.Period,
            ETag = record.ETag,
        };
    }

    [LoggerMessage(1, LogLevel.Error, "Skipping the reminder {Path}, which cannot be read")]
    private static partial void LogSkipped(ILogger logger, string path, Exception exception);

    // One damaged znode must not stop all other reminders of the silo.
    private ReminderEntry? TryLoad(Record record)
    {
        try
        {
            return Load(record);
        }
        catch (OrleansException exception)
        {
            LogSkipped(_logger, record.Path, exception);
            return null;
        }
    }

    /// <summary>Visits the records of all buckets that overlap a range.</summary>
    private async Task ForEachRecordAsync(uint begin, uint end, Func<Record, Task> visit, CancellationToken cancellationToken)
    {
        await _store.SyncAsync(cancellationToken).ConfigureAwait(false);
        var buckets = await _store.ListAsync(_table, cancellationToken).ConfigureAwait(false);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentReads, CancellationToken = cancellationToken };
        var paths = buckets.Where(bucket => Overlaps(bucket, begin, end)).Select(bucket => $"{_table}/{bucket}");
        await Parallel.ForEachAsync(paths.Chunk(BucketsPerRead), parallel, async (chunk, token) =>
        {
            await _bucketReads.WaitAsync(token).ConfigureAwait(false);
            try
            {
                foreach (var record in await _store.ReadChildrenAsync(chunk, "", token).ConfigureAwait(false))
                    await visit(record).ConfigureAwait(false);
            }
            finally
            {
                _bucketReads.Release();
            }
        }).ConfigureAwait(false);
    }
}
