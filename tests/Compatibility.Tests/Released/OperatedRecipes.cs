using System.Collections.Concurrent;
using System.Text;
using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Compatibility.Tests.Released;

/// <summary>Continues the jobs and the queue of <see cref="OperatedDataTests"/> with today's client.</summary>
internal static class OperatedRecipes
{
    private static readonly JobSchedule s_schedule = JobSchedule.Every(TimeSpan.FromSeconds(1));
    private static readonly DateTimeOffset s_newYear = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    internal static async Task ExpectPausedJobAsync(ICoordinationClient client)
    {
        var job = new DistributedJob(client, "/jobs/paused", s_schedule);
        var controller = new DistributedJobController(client, job.Path);
        var status = await controller.GetStatusAsync();
        var results = await controller.GetResultsAsync();
        Assert.True(status.IsPaused);
        Assert.Equal(JobOutcome.Succeeded, Assert.Single(results, static result => result.Run == 1).Outcome);
        // A rerun, a single run, and a fill whose second tick was cancelled.
        Assert.Equal(4, status.Requested.Count);
        DateTimeOffset[] requested =
            [results[0].Tick, status.Requested[1].First, s_newYear, s_newYear.AddSeconds(2), s_newYear.AddSeconds(3)];

        // Without the pause, a due tick would start before the fill.
        var ticks = await RunUntilAsync([job], async () => await controller.GetStatusAsync() is { Requested: [], Running: [] });
        Assert.Equal(
            requested.Select(static (time, index) => (time, index + 2L)), ticks.Select(static tick => (tick.Time, tick.Run)));

        await controller.ResumeAsync();
        ticks = await RunUntilAsync([job], async () => (await controller.GetStatusAsync()).Last!.Tick > requested[1]);
        Assert.Equal(0, ticks[0].Run);
    }

    internal static async Task ExpectDependentJobsAsync(ICoordinationClient client)
    {
        var failed = Assert.Single((await new DistributedJobController(client, "/jobs/failed").GetStatusAsync()).Running);
        Assert.Contains("the disk is full", failed.Message);
        var wait = Assert.Single((await new DistributedJobController(client, "/jobs/waiting").GetStatusAsync()).Waiting);
        Assert.Equal(failed.Tick, wait.Tick);
        Assert.Contains("/jobs/failed", wait.Reason);

        var once = new DistributedJobOptions { StartAt = failed.Tick, EndAt = failed.Tick };
        var dependent = once with { DependsOn = ["failed"], Slots = "warehouse" };
        DistributedJob[] jobs =
        [
            new(client, "/jobs/failed", s_schedule, once with { Retries = 1 }),
            new(client, "/jobs/waiting", s_schedule, dependent),
            new(client, "/jobs/cancelled", s_schedule, dependent),
        ];
        var ticks = await RunUntilAsync(jobs, async () => (await ReadOutcomesAsync()).Count == jobs.Length);
        Assert.Equal(
            [("/jobs/failed", failed.Tick, 2), ("/jobs/waiting", failed.Tick, 1)],
            ticks.Select(static tick => (tick.JobPath, tick.Time, tick.Attempt)));
        Assert.Equal([JobOutcome.Succeeded, JobOutcome.Succeeded, JobOutcome.Skipped], await ReadOutcomesAsync());

        async Task<List<JobOutcome>> ReadOutcomesAsync()
        {
            var results = await Task.WhenAll(jobs.Select(static job => job.GetResultsAsync()));
            return [.. results.SelectMany(static ofJob => ofJob).Select(static result => result.Outcome)];
        }
    }

    internal static async Task ExpectRecordsOfTicksAsync(ICoordinationClient client)
    {
        var daily = JobSchedule.Every(TimeSpan.FromDays(1));
        DistributedJob[] jobs =
        [
            new(client, "/daily/extract", daily),
            new(client, "/daily/report", daily, new DistributedJobOptions { DependsOn = ["extract"] }),
        ];
        DistributedJobController extract = new(client, jobs[0].Path), report = new(client, jobs[1].Path);
        // The second extract has failed, too, and was marked.
        Assert.Equal([Days(0, 2, TickState.Succeeded), Days(2, 4, TickState.Failed)], (await extract.GetStatusAsync()).Periods);
        Assert.Equal([Days(0, 2, TickState.Succeeded)], (await report.GetStatusAsync()).Periods);

        // No instance has run yet, so only the released record names the dependency. The last report was forced.
        await extract.RunAgainWithDependentsAsync(s_newYear, "/daily");
        var ticks = await RunUntilAsync(jobs, async () => (await report.GetResultsAsync()).Count >= 4);
        Assert.Equal(["/daily/extract 0", "/daily/report 0", "/daily/report 3"], ticks.Select(Describe).Order());

        await extract.RunAgainAsync(s_newYear.AddDays(2));
        ticks = await RunUntilAsync(jobs, async () => await report.GetStatusAsync() is { Requested: [], Running: [] });
        Assert.Equal(["/daily/extract 2", "/daily/report 2"], ticks.Select(Describe));
        Assert.Equal([Days(0, 4, TickState.Succeeded)], (await report.GetStatusAsync()).Periods);

        static JobPeriod Days(int from, int until, TickState state) =>
            new(s_newYear.AddDays(from), s_newYear.AddDays(until), state);

        static string Describe(JobTick tick) => $"{tick.JobPath} {(tick.Time - s_newYear).Days}";
    }

    internal static async Task ExpectDeadLettersAsync(ICoordinationClient client)
    {
        var options = new DistributedQueueOptions { MaxAttempts = 2 };
        var queue = new DistributedQueue(client, "/orders/queue", "/orders/claims", options);
        await ExpectElementAsync(queue, "retried", attempt: 2);
        var letters = await queue.DeadLetters.ReadAsync().OrderBy(static letter => letter.Time).ToListAsync();
        Assert.Equal(
            [("ordinary", 2, "ordinary has failed"), ("urgent é", 2, "urgent é has failed")],
            letters.Select(static letter => (Encoding.UTF8.GetString(letter.Data.Span), letter.Attempts, letter.Reason)));

        foreach (var letter in letters)
            Assert.True(await queue.DeadLetters.PutBackAsync(letter.Name));
        // They have kept their priorities.
        await ExpectElementAsync(queue, "urgent é", attempt: 1);
        await ExpectElementAsync(queue, "ordinary", attempt: 1);
        Assert.Empty(await queue.DeadLetters.ReadAsync().ToListAsync());
    }

    private static async Task ExpectElementAsync(DistributedQueue queue, string element, int attempt)
    {
        await using var item = await Wait.ForAsync(queue.TakeAsync());
        Assert.Equal((element, attempt), (Encoding.UTF8.GetString(item.Data.Span), item.Attempt));
        Assert.True(await item.CompleteAsync());
    }

    private static async Task<JobTick[]> RunUntilAsync(DistributedJob[] jobs, Func<Task<bool>> condition)
    {
        var ticks = new ConcurrentQueue<JobTick>();
        using var stop = new CancellationTokenSource();
        var running = Task.WhenAll(jobs.Select(job => job.RunAsync(RecordAsync, stop.Token)));
        await Wait.UntilAsync(condition, () => $"{jobs[0].Path} has not finished after {ticks.Count} runs: {running.Exception}");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Wait.ForAsync(running));
        return [.. ticks];

        Task RecordAsync(JobTick tick, CancellationToken cancellationToken)
        {
            ticks.Enqueue(tick);
            return Task.CompletedTask;
        }
    }
}
