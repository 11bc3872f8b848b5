using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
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

    internal SchedulingLog Log => new(logger);

    protected override IEnumerable<Func<CancellationToken, CancellationToken, Task>> Loops
    {
        get
        {
            foreach (var (path, job) in jobs)
            {
                yield return (stop, cancel) => Create(path, job, CancellationToken.None)
                    .RunAsync((tick, token) => WorkAsync(job.Type, null, tick, token), stop, cancel);
            }
            if (sections.Any())
                yield return (stop, cancel) => new JobSectionLoop(this, [.. sections], stop, cancel).RunAsync();
        }
    }

    internal bool IsRegistered(string path) => jobs.ContainsKey(path);

    internal DistributedJob Create(string path, RecurringJobRegistration job, CancellationToken replaced) =>
        new(client, path, job.Schedule, Complete(job.Options)) { Limit = _limit, Replaced = replaced };

    internal Task RecordRemovalAsync(string path, CancellationToken cancellationToken) =>
        Attempts.RunAsync(client, () => JobRemoval.RecordAsync(client, path, cancellationToken), cancellationToken);

    internal Task WorkAsync(Type type, JobEntry? entry, JobTick tick, CancellationToken cancellationToken) => InScopeAsync(scope =>
    {
        if (entry is not null)
            scope.GetRequiredService<ConfiguredJobScope>().Job = entry.ToJob();
        return ((IRecurringJob)scope.GetRequiredService(type)).RunAsync(tick, cancellationToken);
    });

    private DistributedJobOptions Complete(DistributedJobOptions options) =>
        options with { Logger = options.Logger ?? logger, TimeProvider = options.TimeProvider ?? ApplicationClock.Of(Services) };
}
