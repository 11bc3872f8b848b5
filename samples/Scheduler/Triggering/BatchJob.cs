using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Scheduler.Working;
using Microsoft.Extensions.Hosting;

namespace Coordination.Scheduler.Triggering;

/// <summary>The work of each job in the section <c>Jobs</c>.</summary>
internal sealed class BatchJob(ConfiguredJob job, AttemptRunner attempts, IHostApplicationLifetime lifetime) : IRecurringJob
{
    // The token of the tick would end the work after a lost claim, which a node can ignore to demonstrate the fencing.
    public Task RunAsync(JobTick tick, CancellationToken cancellationToken) =>
        attempts.RunAsync(job.Name, tick, lifetime.ApplicationStopping);
}
