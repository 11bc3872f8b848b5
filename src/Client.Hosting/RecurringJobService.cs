using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Hosting;

internal sealed record RecurringJobRegistration(Type Type, JobSchedule Schedule, DistributedJobOptions Options);

/// <summary>Runs all recurring jobs of an application.</summary>
internal sealed class RecurringJobService(
    ICoordinationClient client, Dictionary<string, RecurringJobRegistration> jobs, IServiceProvider provider,
    ILogger<DistributedJob>? logger = null) : LoopService(provider)
{
    protected override IEnumerable<Func<CancellationToken, CancellationToken, Task>> Loops =>
        jobs.Select(job => LoopOf(job.Key, job.Value));

    private Func<CancellationToken, CancellationToken, Task> LoopOf(string path, RecurringJobRegistration job) => (stop, cancel) =>
        new DistributedJob(client, path, job.Schedule, Complete(job.Options)).RunAsync(
            (tick, token) => InScopeAsync(services => ((IRecurringJob)services.GetRequiredService(job.Type)).RunAsync(tick, token)),
            stop, cancel);

    private DistributedJobOptions Complete(DistributedJobOptions options) =>
        options with { Logger = options.Logger ?? logger, TimeProvider = options.TimeProvider ?? ApplicationClock.Of(Services) };
}
