using System.Threading.Channels;
using Coordination.Client;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Scheduler.Configuration;
using Coordination.Scheduler.Coordinating;
using Coordination.Scheduler.Working;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Coordination.Scheduler.Triggering;

/// <summary>Keeps a <see cref="DistributedJob"/> for each job of the configuration, which can change at any time.</summary>
internal sealed partial class JobService(
    ICoordinationClient client, Jobs jobs, AttemptRunner attempts, IOptions<SchedulerOptions> options, ILogger<JobService> logger)
    : BackgroundService
{
    private const int InitialSlots = 2;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var changes = Channel.CreateBounded<bool>(1);
        using var following = jobs.OnChange(() => changes.Writer.TryWrite(true));
        var running = new Dictionary<Definition, (CancellationTokenSource Stop, Task Run)>();
        try
        {
            do
            {
                var schedules = jobs.All
                    .Select(static job => new Definition(job.Key, job.Value.Cron, job.Value.DependsOn, job.Value.Slots)).ToList();
                foreach (var removed in running.Keys.Except(schedules).ToList())
                {
                    running.Remove(removed, out var job);
                    using var stop = job.Stop;
                    await stop.CancelAsync();
                    await job.Run;
                }
                foreach (var added in schedules.Except(running.Keys).ToList())
                {
                    var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
                    running[added] = (stop, RunAsync(added, stop.Token));
                }
            }
            while (await changes.Reader.ReadAsync(stoppingToken));
        }
        finally
        {
            await Task.WhenAll(running.Values.Select(static job => job.Run));
        }
    }

    private async Task RunAsync(Definition definition, CancellationToken stopping)
    {
        var (name, cron, dependency, slots) = definition;
        try
        {
            var settings = options.Value.ToJobOptions() with
            {
                DependsOn = dependency is null ? [] : [dependency],
                Slots = slots is null ? null : $"{SchedulerPaths.Slots}/{slots}",
                InitialSlots = InitialSlots,
                Logger = logger,
            };
            var job = new DistributedJob(client, SchedulerPaths.Job(name), CronSchedule.Parse(cron), settings);
            await job.RunAsync((tick, _) => attempts.RunAsync(name, tick, stopping), stopping);
        }
        catch (OperationCanceledException)
        {
            // The node stops, or the schedule has changed.
        }
        catch (Exception exception)
        {
            LogStopped(logger, name, exception.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{job} does not run: {reason}")]
    private static partial void LogStopped(ILogger logger, string job, string reason);

    private sealed record Definition(string Name, string Cron, string? DependsOn, string? Slots);
}
