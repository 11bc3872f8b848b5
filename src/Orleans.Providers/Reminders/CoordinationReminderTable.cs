using System.Globalization;
using System.Net;
using System.Text;
using Coordination.Client.Recipes;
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
    // Limits the records that are in memory at a time.
    private const int BucketsPerRead = 1024;

    // Orleans reads all ranges of a silo at once. On its own, each would list all buckets, and send small requests.
    private readonly CallBatcher<RangeRead, ReminderTableData> _rangeReads;
    private readonly RecordStore _store;
    private readonly string _table;
    private readonly ILogger _logger;

    public CoordinationReminderTable(
        RecordStores stores, IOptions<ClusterOptions> cluster, ILogger<CoordinationReminderTable> logger)
    {
        _store = stores.Open<CoordinationReminderOptions>();
        _table = ZnodeLayout.Reminders(_store.Root, cluster.Value.ServiceId);
        _logger = logger;
        _rangeReads = new(ReadRangesAsync);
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

    public Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken) =>
        _rangeReads.CallAsync(new RangeRead(begin, end), cancellationToken).AsTask();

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

    public async Task TestOnlyClearTable(CancellationToken cancellationToken)
    {
        string[] buckets = await ListBucketsAsync(static _ => true, cancellationToken).ConfigureAwait(false);
        foreach (var record in await _store.ReadChildrenAsync(buckets, "", cancellationToken).ConfigureAwait(false))
            await _store.DeleteAsync(record.Path, cancellationToken).ConfigureAwait(false);
    }

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, default);

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    public Task TestOnlyClearTable() => TestOnlyClearTable(CancellationToken.None);

    private static string Encode(IdSpan id)
    {
        byte[] bytes = id.AsSpan().ToArray();
        return Encoding.ASCII.GetString(WebUtility.UrlEncodeToBytes(bytes, 0, bytes.Length));
    }

    private static IdSpan Decode(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        bool isEscaped = bytes.AsSpan().ContainsAny((byte)'%', (byte)'+');
        return new IdSpan(isEscaped ? WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length) : bytes);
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

    private async Task ReadRangesAsync(IReadOnlyList<RangeRead> reads, CancellationToken cancellationToken)
    {
        string[] buckets = await ListBucketsAsync(bucket => reads.Any(read => read.Overlaps(bucket)), cancellationToken)
            .ConfigureAwait(false);
        List<(ReminderEntry Entry, uint Hash)> entries = [];
        foreach (string[] chunk in buckets.Chunk(BucketsPerRead))
        {
            var records = await _store.ReadChildrenAsync(chunk, "", cancellationToken).ConfigureAwait(false);
            entries.AddRange(records.Select(TryLoad).OfType<ReminderEntry>()
                .Select(static entry => (entry, entry.GrainId.GetUniformHashCode())));
        }
        foreach (var read in reads)
            read.TrySetResult(new ReminderTableData(entries.Where(one => read.Contains(one.Hash)).Select(static one => one.Entry)));
    }

    /// <summary>Syncs, and returns the paths of the existing buckets whose numbers are selected.</summary>
    private async Task<string[]> ListBucketsAsync(Func<uint, bool> selects, CancellationToken cancellationToken)
    {
        await _store.SyncAsync(cancellationToken).ConfigureAwait(false);
        var buckets = await _store.ListAsync(_table, cancellationToken).ConfigureAwait(false);
        return [.. buckets.Where(IsSelected).Select(bucket => $"{_table}/{bucket}")];

        bool IsSelected(string bucket) => bucket.Length == ZnodeLayout.BucketDigits
            && uint.TryParse(bucket, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint number)
            && selects(number);
    }
}
