using System.Collections.Concurrent;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Coordination.Client.Hosting;

internal sealed record RecurringJobRegistration(Type Type, JobSchedule Schedule, DistributedJobOptions Options);

/// <summary>Runs all recurring jobs of an application.</summary>
internal sealed class RecurringJobService(
    ICoordinationClient client, Dictionary<string, RecurringJobRegistration> jobs, IServiceProvider provider,
    IEnumerable<JobSection> sections, IOptions<CoordinationHostOptions>? hostOptions = null, ILogger<DistributedJob>? logger = null)
    : LoopService(provider)
{
    private readonly RunLimit? _limit = hostOptions?.Value.MaxRunningJobs is { } places ? new RunLimit(places) : null;
    private readonly ConcurrentQueue<JobParent> _parents = new();

    internal SchedulingLog Log { get; } = new(logger);

    internal ICoordinationClient Client => client;

    internal TimeProvider Time => ApplicationClock.Of(Services);

    /// <summary>The paths of the jobs that the application registers in its code.</summary>
    internal IEnumerable<string> RegisteredPaths => jobs.Keys;

    /// <summary>The jobs that this instance runs for entries of its configuration.</summary>
    internal IEnumerable<RunningDefinition> ConfiguredJobs => _parents.SelectMany(static parent => parent.ListJobs());

    protected override IEnumerable<Func<CancellationToken, CancellationToken, Task>> Loops
    {
        get
        {
            foreach (var (path, job) in jobs)
            {
                yield return (stop, cancel) => RunJobAsync(
                    Create(path, job, CancellationToken.None), job.Type, (tick, token) => WorkAsync(job.Type, null, tick, token),
                    stop, cancel);
            }
            foreach (var siblings in sections.GroupBy(static section => section.Parent))
                yield return (stop, cancel) => FollowAsync(new JobParent(this, [.. siblings], stop, cancel));
        }
    }

    internal DistributedJob Create(string path, RecurringJobRegistration job, CancellationToken replaced, string? version = null) =>
        new(client, path, job.Schedule, Complete(job.Options)) { Limit = _limit, Replaced = replaced, EntryVersion = version };

    internal Task RunJobAsync(
        DistributedJob job, Type type, Func<JobTick, CancellationToken, Task> work, CancellationToken stopping,
        CancellationToken cancelled)
    {
        var instance = new InstanceNode(job, Services.GetService<IHostEnvironment>()?.ApplicationName ?? "", type.Name);
        return new JobAdmission(job, instance, work, stopping, cancelled).RunAsync();
    }

    internal Task WorkAsync(Type type, ConfiguredJob? entry, JobTick tick, CancellationToken token) => InScopeAsync(scope =>
    {
        if (entry is not null)
            scope.GetRequiredService<ConfiguredJobScope>().Job = entry;
        return ((IRecurringJob)scope.GetRequiredService(type)).RunAsync(tick, token);
    });

    private Task FollowAsync(JobParent parent)
    {
        _parents.Enqueue(parent);
        return new JobSectionLoop(parent, Services.GetService<IConfiguration>()).RunAsync();
    }

    private DistributedJobOptions Complete(DistributedJobOptions options) =>
        options with { Logger = options.Logger ?? logger, TimeProvider = options.TimeProvider ?? Time };
}
