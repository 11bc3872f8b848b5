using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Hosting;

internal sealed record RecurringJobRegistration(Type Type, JobSchedule Schedule, DistributedJobOptions Options);

/// <summary>Runs all recurring jobs of an application.</summary>
internal sealed class RecurringJobService(
    ICoordinationClient client, Dictionary<string, RecurringJobRegistration> jobs, IServiceScopeFactory scopes,
    ILogger<DistributedJob>? logger = null, IHostApplicationLifetime? lifetime = null) : LoopService(scopes, lifetime)
{
    protected override IEnumerable<Func<CancellationToken, Task>> Loops =>
        jobs.Select(job => (Func<CancellationToken, Task>)(stopping => RunAsync(job.Key, job.Value, stopping)));

    private Task RunAsync(string path, RecurringJobRegistration job, CancellationToken stopping) =>
        new DistributedJob(client, path, job.Schedule, job.Options with { Logger = job.Options.Logger ?? logger }).RunAsync(
            (tick, token) => InScopeAsync(services => ((IRecurringJob)services.GetRequiredService(job.Type)).RunAsync(tick, token)),
            stopping);
}
