using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Compatibility.Recorder;

/// <summary>Leaves jobs with a pause, requests, a retry, a wait, a cancellation and records of ticks.</summary>
internal static class Jobs
{
    private static readonly JobSchedule s_schedule = JobSchedule.Every(TimeSpan.FromSeconds(1));
    private static readonly DateTimeOffset s_newYear = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static async Task RecordAsync(ICoordinationClient client)
    {
        await RecordPausedAsync(client);
        await RecordDependentAsync(client);
        await RecordTicksAsync(client);
    }

    private static async Task RecordPausedAsync(ICoordinationClient client)
    {
        var job = new DistributedJob(client, "/jobs/paused", s_schedule);
        var controller = new DistributedJobController(client, job.Path);
        await RunUntilAsync([job], async () => await client.ExistsAsync(job.Path) is { DataLength: > 0 }
            && (await controller.GetStatusAsync()).Last is not null);
        await controller.PauseAsync();
        await controller.RunNowAsync();
        await RunUntilAsync([job], async () => (await job.GetResultsAsync()).Any(static result => result.Run == 1));

        await controller.RunAgainAsync((await job.GetResultsAsync())[0].Tick);
        await controller.RunNowAsync();
        await controller.FillAsync(s_newYear, s_newYear.AddSeconds(3));
        await controller.CancelAsync(s_newYear.AddSeconds(1));
    }

    // These jobs have a single tick.
    private static async Task RecordDependentAsync(ICoordinationClient client)
    {
        var tick = s_schedule.GetNextTick(DateTimeOffset.UtcNow.AddSeconds(5));
        var once = new DistributedJobOptions { StartAt = tick, EndAt = tick };
        var dependent = once with { DependsOn = ["failed"], Slots = "warehouse", InitialSlots = 2 };
        DistributedJob[] jobs =
        [
            new(client, "/jobs/failed", s_schedule, once with { Retries = 1, RetryDelay = TimeSpan.FromSeconds(20) }),
            new(client, "/jobs/waiting", s_schedule, dependent),
            new(client, "/jobs/cancelled", s_schedule, dependent),
        ];
        await RunUntilAsync(jobs, async () => DateTimeOffset.UtcNow > tick
            && (await StatusOfAsync(jobs[0])).Running is [{ RetryAt: not null }]
            && (await StatusOfAsync(jobs[1])).Waiting is [_] && (await StatusOfAsync(jobs[2])).Waiting is [_]);
        await new DistributedJobController(client, jobs[2].Path).CancelAsync();

        Task<DistributedJobStatus> StatusOfAsync(DistributedJob job) =>
            new DistributedJobController(client, job.Path).GetStatusAsync();
    }

    // Of four days, the extract of the first succeeds, and that of the second is marked. The report of the last is forced.
    private static async Task RecordTicksAsync(ICoordinationClient client)
    {
        var daily = JobSchedule.Every(TimeSpan.FromDays(1));
        DistributedJob[] jobs =
        [
            new(client, "/daily/extract", daily),
            new(client, "/daily/report", daily, new DistributedJobOptions { DependsOn = ["extract"] }),
        ];
        DistributedJobController extract = new(client, jobs[0].Path), report = new(client, jobs[1].Path);
        foreach (var (job, controller) in jobs.Zip([extract, report]))
        {
            await RunUntilAsync([job], async () => await client.ExistsAsync(job.Path) is { DataLength: > 0 });
            await controller.PauseAsync();
            await controller.FillAsync(s_newYear, s_newYear.AddDays(3));
        }

        await RunUntilAsync([jobs[0]], async () => (await extract.GetResultsAsync()).Count == 4);
        await extract.MarkSucceededAsync(s_newYear.AddDays(1));
        await RunUntilAsync([jobs[1]], async () => (await report.GetResultsAsync()).Count == 2);
        await report.RunWithoutDependenciesAsync(s_newYear.AddDays(3));
    }

    private static async Task RunUntilAsync(DistributedJob[] jobs, Func<Task<bool>> condition)
    {
        using var stop = new CancellationTokenSource();
        var running = Task.WhenAll(jobs.Select(job => job.RunAsync(WorkAsync, stop.Token)));
        await Wait.UntilAsync(condition);
        await stop.CancelAsync();
        await Wait.ForAsync(Task.WhenAny(running));
    }

    private static Task WorkAsync(JobTick tick, CancellationToken cancellationToken) =>
        tick.JobPath == "/jobs/failed" || (tick.JobPath == "/daily/extract" && tick.Time > s_newYear)
            ? throw new IOException("the disk is full")
            : Task.CompletedTask;
}
