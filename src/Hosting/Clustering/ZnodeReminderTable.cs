using System.Globalization;
using System.Text.Json;
using Coordination.Storage;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Hosting.Clustering;

/// <summary>Orleans' reminders, one znode each. Its name begins with the hash of the grain, by which silos divide them.</summary>
internal sealed class ZnodeReminderTable(OrleansZnodes znodes) : IReminderTable
{
    private const string Parent = "reminders";
    private const int MaxAttempts = 5;

    public async Task<ReminderTableData> ReadRows(GrainId grainId)
    {
        uint hash = grainId.GetUniformHashCode();
        return new ReminderTableData((await ReadRows(hash - 1, hash)).Reminders.Where(entry => entry.GrainId == grainId));
    }

    // The range excludes its beginning and wraps around. If both ends are equal, it is the whole ring.
    public async Task<ReminderTableData> ReadRows(uint begin, uint end)
    {
        var rows = await znodes.ReadChildrenAsync(Parent, name =>
            uint.TryParse(name.Split('-')[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint hash)
            && (begin < end ? hash > begin && hash <= end : hash > begin || hash <= end));
        return new ReminderTableData(rows.Select(Load));
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        await znodes.ReadAsync(PathOf(grainId, reminderName)) is { } row ? Load(row) : null;

    public async Task<string?> UpsertRow(ReminderEntry entry)
    {
        string path = PathOf(entry.GrainId, entry.ReminderName);
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(
            new StoredReminder(entry.GrainId.ToString(), entry.ReminderName, entry.StartAt, entry.Period),
            OrleansJson.Default.StoredReminder);
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (await znodes.OverwriteAsync(path, data) is { } etag)
                return etag;
        }
        throw new LogUnavailableException($"other silos keep removing the reminder {entry.ReminderName} of {entry.GrainId}");
    }

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        znodes.DeleteAsync(PathOf(grainId, reminderName), eTag);

    public async Task TestOnlyClearTable()
    {
        foreach (var row in await znodes.ReadChildrenAsync(Parent, static _ => true))
            await znodes.DeleteAsync(row.Path, row.ETag);
    }

    private static string PathOf(GrainId grain, string name) =>
        $"{Parent}/{grain.GetUniformHashCode():x8}-{OrleansZnodes.NameOf($"{name.Length}:{name}{grain}")}";

    private static ReminderEntry Load(OrleansZnodes.Row row)
    {
        var stored = JsonSerializer.Deserialize(row.Data, OrleansJson.Default.StoredReminder)!;
        return new ReminderEntry
        {
            GrainId = GrainId.Parse(stored.Grain),
            ReminderName = stored.Name,
            StartAt = stored.Start,
            Period = stored.Period,
            ETag = row.ETag,
        };
    }
}
