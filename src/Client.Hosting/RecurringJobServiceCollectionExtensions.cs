using System.Diagnostics.CodeAnalysis;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Coordination.Client.Hosting;

/// <summary>Adds jobs whose ticks each run in one instance of an application; see <see cref="DistributedJob"/>. They use the
/// application's <see cref="ICoordinationClient"/>.</summary>
/// <remarks>Jobs from configuration keep the values of a provider that throws, and an entry that the client may not read is
/// invalid. A provider that loses its values without an error removes its jobs. If such entries are not znodes, and return
/// unchanged within 24 hours, their lost ticks count as missed. If a section does not belong to the host's configuration, pass its
/// root or chain that root with AddConfiguration: otherwise each reload reads the whole section, and a broken file looks like a
/// removal. A job keeps the spelling of the path with which it was created.</remarks>
public static class RecurringJobServiceCollectionExtensions
{
    private const string Root = "/recurring-jobs";

    /// <summary>Adds a job with a cron expression in UTC.</summary>
    /// <typeparam name="TJob">The work. It is added as a scoped service, unless it is a service already.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="name">The name of the job's znode below <c>/recurring-jobs</c>, or a path that starts with a slash.</param>
    /// <param name="cron">The expression; see <see cref="CronSchedule.Parse"/>.</param>
    /// <exception cref="FormatException">The expression is invalid.</exception>
    /// <exception cref="ArgumentException">The name is invalid, or another job has it.</exception>
    public static IServiceCollection AddRecurringJob<[DynamicallyAccessedMembers(PublicConstructors)] TJob>(
        this IServiceCollection services, string name, string cron)
        where TJob : class, IRecurringJob => services.AddRecurringJob<TJob>(name, CronSchedule.Parse(cron));

    /// <summary>Adds a job with options and any schedule, such as a <see cref="CronSchedule"/> with a time zone.</summary>
    /// <typeparam name="TJob">The work. It is added as a scoped service, unless it is a service already.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="name">The name of the job's znode below <c>/recurring-jobs</c>, or a path that starts with a slash.</param>
    /// <param name="schedule">The schedule.</param>
    /// <param name="options">The options; null for the defaults. By default, the job uses the application's logging.</param>
    /// <exception cref="ArgumentException">The name is invalid, or another job has it.</exception>
    public static IServiceCollection AddRecurringJob<[DynamicallyAccessedMembers(PublicConstructors)] TJob>(
        this IServiceCollection services, string name, JobSchedule schedule, DistributedJobOptions? options = null)
        where TJob : class, IRecurringJob
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(schedule);
        string path = PathOf(Root, name);
        if (!EnsureService(services).TryAdd(path, new RecurringJobRegistration(typeof(TJob), schedule, options ?? new())))
            throw new ArgumentException($"the recurring job '{name}' is already registered", nameof(name));
        services.TryAddScoped<TJob>();
        return services;
    }

    /// <summary>Adds a job for each entry of a section, and follows its changes. Running work finishes. An invalid entry is
    /// logged and shown in its job's status, and the job keeps its last valid settings. The jobs start when each live provider of
    /// the section has loaded.</summary>
    /// <typeparam name="TJob">The work. It is a scoped service, and can receive its <see cref="ConfiguredJob"/>.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="section">The entries by name. Each has the key <c>Cron</c>, and can have <c>Enabled</c> and those of
    /// <see cref="DistributedJobOptions"/>. Other keys are parameters for the work.</param>
    /// <param name="defaults">The options that an entry does not set; null for the defaults.</param>
    /// <param name="parent">The parent of the jobs' znodes: a path, or a name below <c>/recurring-jobs</c>. Null for that znode
    /// itself.</param>
    /// <exception cref="ArgumentException">The parent is invalid.</exception>
    public static IServiceCollection AddRecurringJobs<[DynamicallyAccessedMembers(PublicConstructors)] TJob>(
        this IServiceCollection services, IConfiguration section, DistributedJobOptions? defaults = null, string? parent = null)
        where TJob : class, IRecurringJob
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(section);
        services.AddSingleton(new JobSection(typeof(TJob), section, PathOf(Root, parent ?? Root), defaults ?? new()));
        EnsureService(services);
        // The application may have added its client without one of our calls.
        DeferredSettings.Register(services);
        services.TryAddScoped<TJob>();
        services.TryAddScoped<ConfiguredJobScope>();
        services.TryAddScoped(static scope => scope.GetRequiredService<ConfiguredJobScope>().Job
            ?? throw new InvalidOperationException("only the scope of a job of AddRecurringJobs has a ConfiguredJob"));
        return services;
    }

    internal static string PathOf(string root, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        string path = name[0] == '/' ? name : $"{root}/{name}";
        return path.Split('/').Skip(1).Any(static part => part is "" or "." or "..") || path.Any(char.IsControl)
            ? throw new ArgumentException($"'{path}' is not a valid path of a znode", nameof(name))
            : path;
    }

    private static Dictionary<string, RecurringJobRegistration> EnsureService(IServiceCollection services)
    {
        var type = typeof(Dictionary<string, RecurringJobRegistration>);
        if (services.FirstOrDefault(service => service.ServiceType == type) is { } registered)
            return (Dictionary<string, RecurringJobRegistration>)registered.ImplementationInstance!;
        var jobs = new Dictionary<string, RecurringJobRegistration>(StringComparer.Ordinal);
        ApplicationStop.Register(services);
        services.AddSingleton(jobs).AddHostedService<RecurringJobService>();
        return jobs;
    }
}
