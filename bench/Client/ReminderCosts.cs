using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using static System.FormattableString;

namespace Coordination.Client.Benchmark;

/// <summary>Prints the CPU time that an application's silo needs to read its reminders.</summary>
internal static class ReminderCosts
{
    private const int Reminders = 1000;
    private const int Rounds = 300;

    // By default, a silo has this many ranges of the ring, and reads them all at once.
    private const int RangesOfSilo = 30;

    /// <param name="store">A server, or for Orleans' ADO.NET provider the connection string of a database with its tables.</param>
    public static async Task RunAsync(string store)
    {
        using var host = Host.CreateEmptyApplicationBuilder(null).UseOrleans(silo => AddTable(silo, store)).Build();
        var table = host.Services.GetRequiredService<IReminderTable>();
        await table.StartAsync();
        for (int i = 0; i < Reminders; i++)
        {
            await table.UpsertRow(new ReminderEntry
            {
                GrainId = GrainId.Create("job", Invariant($"{i}")),
                ReminderName = "daily",
                StartAt = DateTime.UtcNow,
                Period = TimeSpan.FromDays(1),
            });
        }
        // Excludes JIT compilation from the measurement.
        await MeasureAsync(table, 1);
        await MeasureAsync(table, RangesOfSilo);
        foreach (int ranges in (int[])[1, RangesOfSilo])
        {
            var cpu = await MeasureAsync(table, ranges);
            Console.WriteLine(Invariant($"{Reminders} reminders in {ranges} ranges: {cpu.TotalMilliseconds:0.00} ms CPU"));
        }
        await table.TestOnlyClearTable();
    }

    private static void AddTable(ISiloBuilder silo, string store)
    {
        silo.UseLocalhostClustering().Configure<ClusterOptions>(static cluster => cluster.ServiceId = $"bench-{Guid.NewGuid():n}");
        DbProviderFactories.RegisterFactory("Npgsql", NpgsqlFactory.Instance);
        if (store.Contains('=', StringComparison.Ordinal))
            silo.UseAdoNetReminderService(table => (table.Invariant, table.ConnectionString) = ("Npgsql", store));
        else
            silo.UseCoordinationReminderService(table => table.ConnectionString = store);
    }

    private static async Task<TimeSpan> MeasureAsync(IReminderTable table, int ranges)
    {
        var before = Environment.CpuUsage.TotalTime;
        for (int round = 0; round < Rounds; round++)
        {
            var parts = await Task.WhenAll(Enumerable.Range(0, ranges).Select(i => table.ReadRows(Border(i), Border(i + 1))));
            if (parts.Sum(static part => part.Reminders.Count) != Reminders)
                throw new InvalidDataException("some reminders are missing");
        }
        return (Environment.CpuUsage.TotalTime - before) / Rounds;

        uint Border(long index) => unchecked((uint)((index << 32) / ranges));
    }
}
