using Coordination.Hooks;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Hosting.Clustering;

/// <summary>Orleans' reminder table in the database, with retries while the silo starts.</summary>
internal sealed class SharedReminderTable(IReminderTable table, StartRetry retry) : IReminderTable
{
    /// <summary>Wraps the registered table.</summary>
    public static void Install(IServiceCollection services)
    {
        var table = services.LastOrDefault(static service => service.ServiceType == typeof(IReminderTable));
        if (table?.ImplementationType is not { } type)
            throw OrleansHook.Failure(nameof(SharedReminderTable), "the reminder table is not registered by its type");
        services[services.IndexOf(table)] = ServiceDescriptor.Singleton<IReminderTable>(provider => new SharedReminderTable(
            (IReminderTable)ActivatorUtilities.CreateInstance(provider, type),
            provider.GetRequiredService<StartRetry>()));
    }

    public Task StartAsync(CancellationToken cancellationToken = default) =>
        retry.CallAsync(() => table.StartAsync(cancellationToken));

    public Task StopAsync(CancellationToken cancellationToken = default) => table.StopAsync(cancellationToken);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => retry.CallAsync(() => table.ReadRows(begin, end));

    public Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken) =>
        retry.CallAsync(() => table.ReadRows(begin, end, cancellationToken));

    public Task<ReminderTableData> ReadRows(GrainId grainId) => table.ReadRows(grainId);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => table.ReadRow(grainId, reminderName);

    public Task<string?> UpsertRow(ReminderEntry entry) => table.UpsertRow(entry);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => table.RemoveRow(grainId, reminderName, eTag);

    public Task TestOnlyClearTable() => table.TestOnlyClearTable();
}
