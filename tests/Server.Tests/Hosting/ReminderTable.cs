using System.Collections.Concurrent;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Server.Tests.Hosting;

/// <summary>Stores reminders in memory, so that they outlive a silo in this process.</summary>
internal sealed class ReminderTable : IReminderTable
{
    private static readonly ConcurrentDictionary<string, ReminderTable> Stores = new();

    private readonly ConcurrentDictionary<(GrainId Grain, string Name), ReminderEntry> _rows = new();
    private readonly ConcurrentDictionary<GrainId, int> _ticks = new();
    private int _lookups;
    private int _registrations;

    /// <summary>How often a single reminder was asked for.</summary>
    public int Lookups => Volatile.Read(ref _lookups);

    public int Registrations => Volatile.Read(ref _registrations);

    /// <summary>Runs before a registration is stored, and can delay it or make it fail.</summary>
    public Func<Task> BeforeRegistration { get; set; } = static () => Task.CompletedTask;

    /// <summary>Whether a registration fails after it was stored.</summary>
    public bool LosesResponses { get; set; }

    public static ReminderTable At(string? store) =>
        store is null ? new ReminderTable() : Stores.GetOrAdd(store, static _ => new ReminderTable());

    /// <summary>How many ticks of its reminders a grain has processed to their end.</summary>
    public int TicksOf(GrainId grain) => _ticks.GetValueOrDefault(grain);

    public void CountTick(GrainId grain) => _ticks.AddOrUpdate(grain, 1, static (_, ticks) => ticks + 1);

    public Task Init() => Task.CompletedTask;

    public Task<ReminderTableData> ReadRows(GrainId grainId) =>
        Task.FromResult(new ReminderTableData(_rows.Values.Where(row => row.GrainId == grainId)));

    public Task<ReminderTableData> ReadRows(uint begin, uint end) =>
        Task.FromResult(new ReminderTableData(_rows.Values));

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName)
    {
        Interlocked.Increment(ref _lookups);
        return Task.FromResult(_rows.GetValueOrDefault((grainId, reminderName)));
    }

    public async Task<string?> UpsertRow(ReminderEntry entry)
    {
        Interlocked.Increment(ref _registrations);
        await BeforeRegistration();
        string version = Guid.NewGuid().ToString();
        _rows[(entry.GrainId, entry.ReminderName)] = new ReminderEntry
        {
            GrainId = entry.GrainId,
            ReminderName = entry.ReminderName,
            StartAt = entry.StartAt,
            Period = entry.Period,
            ETag = version,
        };
        return LosesResponses ? throw new IOException("the connection broke") : version;
    }

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => Task.FromResult(
        _rows.TryGetValue((grainId, reminderName), out ReminderEntry? row)
        && row.ETag == eTag
        && _rows.TryRemove((grainId, reminderName), out _));

    public Task TestOnlyClearTable()
    {
        _rows.Clear();
        return Task.CompletedTask;
    }
}
