using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;

namespace Coordination.Server.Tests.Hosting;

/// <summary>Runs the grains on Orleans. Timers and reminders use the clock of the test.</summary>
internal static class GrainHosting
{
    // The parts of Orleans that need the system clock, by the keys under which they look for one.
    private static readonly string[] _areasInRealTime =
        ["Orleans.Messaging", "Orleans.SystemTimers", "Orleans.Membership", "Orleans.ActivationManagement", "Orleans.GrainDirectory"];

    public static void AddGrains(HostApplicationBuilder builder, SiloSettings settings, string remindersPath)
    {
        foreach (string area in _areasInRealTime)
            builder.Services.AddKeyedSingleton(area, TimeProvider.System);
        builder.Services.AddKeyedSingleton<TimeProvider>("Orleans.Reminders", new AdvancingTimeProvider(settings.Time));
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(FreePort.Take(), FreePort.Take());
            // Each silo allocates its cache at the start, by default for a million grains.
            silo.Configure<GrainDirectoryOptions>(static directory => directory.CacheSize = 1000);
            silo.AddReminders();
            silo.Services.AddSingleton<IReminderTable>(ReminderTable.At(remindersPath));
            silo.AddIncomingGrainCallFilter(
                call => IsTick(call) ? CountTickAsync(call, ReminderTable.At(remindersPath)) : call.Invoke());
            silo.Configure<ReminderOptions>(options => options.MinimumReminderPeriod = settings.Grains.SessionReminderPeriod);
        });
    }

    public static int CountReminders(string remindersPath) =>
        ReminderTable.At(remindersPath).ReadRows(0, 0).GetAwaiter().GetResult().Reminders.Count;

    // SessionKeeper sends its requests through the same method, but without a period.
    private static bool IsTick(IIncomingGrainCallContext call) =>
        call.InterfaceMethod.DeclaringType == typeof(IRemindable)
        && call.Request.GetArgument(1) is TickStatus { Period.Ticks: > 0 };

    private static async Task CountTickAsync(IIncomingGrainCallContext call, ReminderTable table)
    {
        await call.Invoke();
        table.CountTick(call.TargetId);
    }
}
