using Coordination.Client.Hosting;
using Coordination.Scheduler.Configuration;
using Coordination.Scheduler.Coordinating;
using Coordination.Scheduler.Results;
using Coordination.Scheduler.Triggering;
using Coordination.Scheduler.Working;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Scheduler.Nodes;

/// <summary>A node of the scheduler: all that it consists of.</summary>
internal static class NodeHost
{
    /// <summary>Runs it until the process is told to end.</summary>
    public static async Task RunAsync(string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddSettings(arguments);
        AddConsole(builder.Logging.AddFilter("Orleans", LogLevel.None));

        builder.AddConnection(builder.Configuration);
        // Without its znodes, the node would start with the file's schedules, and change those of all nodes.
        builder.Configuration.AddCoordination(SchedulerPaths.Configuration, loadTimeout: TimeSpan.FromMinutes(2));
        builder.Services.AddSingleton<IHealthCheckPublisher, HealthLog>();

        Configure(builder.Services, builder.Configuration);
        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<Jobs>();
        builder.Services.AddSingleton<ResultStore>();
        builder.Services.AddSingleton<AttemptRunner>();
        builder.Services.AddHostedSingleton<QuotaBook>();
        builder.Services.AddHostedService<NodeRegistration>();
        var defaults = Read<SchedulerOptions>(builder.Configuration, SchedulerOptions.Section).ToJobOptions();
        builder.Services.AddRecurringJobs<BatchJob>(
            builder.Configuration.GetSection(JobCatalogue.Section), defaults with { InitialSlots = 2 }, SchedulerPaths.Jobs);
        builder.Services.AddRecurringJob<CleanJob>(
            SchedulerPaths.Job(CleanOptions.Job),
            CronSchedule.Parse(Read<CleanOptions>(builder.Configuration, CleanOptions.Section).Cron), defaults);
        using var host = builder.Build();
        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var started = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted;
        try
        {
            await host.RunAsync();
        }
        catch (Exception) when (stopping.IsCancellationRequested && !started.IsCancellationRequested)
        {
            // The signal arrived while the services were starting. Orleans reports that with exceptions of its own.
        }
    }

    /// <summary>Adds the settings: a file, the environment, and the command line, which has the last word before
    /// <c>/taier/conf</c>.</summary>
    public static void AddSettings(this IConfigurationBuilder configuration, string[] arguments)
    {
        string file = new ConfigurationBuilder().AddCommandLine(arguments).Build()["settings"]
            ?? Path.Combine(AppContext.BaseDirectory, "appsettings.json");
        configuration.AddJsonFile(Path.GetFullPath(file), optional: false)
            .AddEnvironmentVariables()
            .AddCommandLine(arguments);
    }

    private static void Configure(IServiceCollection services, IConfiguration configuration)
    {
        services.Configure<SchedulerOptions>(configuration.GetSection(SchedulerOptions.Section));
        services.Configure<CleanOptions>(configuration.GetSection(CleanOptions.Section));
        services.Configure<JobCatalogue>(configuration.GetSection(JobCatalogue.Section));
    }

    private static T Read<T>(IConfiguration configuration, string section)
        where T : new() => configuration.GetSection(section).Get<T>() ?? new T();

    private static void AddHostedSingleton<TService>(this IServiceCollection services)
        where TService : class, IHostedService
    {
        services.AddSingleton<TService>();
        services.AddHostedService(static provider => provider.GetRequiredService<TService>());
    }

    private static void AddConsole(ILoggingBuilder logging) => logging.AddSimpleConsole(static console =>
    {
        console.SingleLine = true;
        console.TimestampFormat = "HH:mm:ss.fff ";
        console.UseUtcTimestamp = true;
    });
}
