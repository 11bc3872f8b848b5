using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Each test provokes a message about a job, and follows its advice.</summary>
public sealed class JobAdviceTests(Servers servers) : JobTest(servers)
{
    [Theory]
    [InlineData(JobZnodes.ControlName)]
    [InlineData(JobZnodes.RecordName)]
    public async Task Job_runs_when_its_damaged_znode_is_deleted(string name)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, Named("earlier"))).DisposeAsync();
        string path = $"{JobPath}/{name}";
        // The ACL of the record allows no write.
        if (await client.ExistsAsync(path) is not null)
            await client.DeleteAsync(path);
        await client.CreateAsync(path, "damage");
        var job = new DistributedJob(client, JobPath, Hourly, Named("failing"));
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => job.RunAsync(BlockAsync, default).WaitAsync(Soon));
        Assert.EndsWith("delete it", failure.Message);

        await client.DeleteAsync(failure.Message.Split(' ')[2]);

        await using var running = await StartAsync(client, Named("later"));
        Clock.Set("01:00");
        await ExpectAsync(client, "01:00 Succeeded");
    }

    [Fact]
    public async Task Job_from_the_future_runs_when_its_znode_is_deleted()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, Named("fast") with { TimeProvider = new ShiftedClock("05:30") })).DisposeAsync();
        var log = new RecordedLog();
        await using var running = await StartAsync(client, Named("correct") with { Logger = log });
        await Wait.UntilAsync(() => log.Warnings.Any(static line => line.Contains("deleting the znode resets the job")));

        await client.DeleteRecursiveAsync(JobPath);

        await Wait.UntilAsync(async () => await client.ExistsAsync(JobPath) is { DataLength: > 0 });
        Clock.Set("01:00");
        await ExpectAsync(client, "01:00 Succeeded");
    }

    [Fact]
    public async Task Tick_without_a_result_is_filled_or_marked_with_its_end()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        Clock.Set("05:30");
        await using var running = await StartAsync(client, Named("a"), schedule: JobSchedule.Every(TimeSpan.FromHours(1)));
        var job = new DistributedJobController(client, JobPath);

        await AdvisesAsync("fill a range", job.RunAgainAsync(At("01:00")));
        await job.FillAsync(At("01:00"), At("01:00"));
        await ExpectAsync(client, "01:00 Succeeded");

        await AdvisesAsync("give the end of the time to mark", job.MarkSucceededAsync(At("03:00")));
        await job.MarkSucceededAsync(At("03:00"), At("04:00"));
        Assert.Contains(new JobPeriod(At("03:00"), At("04:00"), TickState.Succeeded), (await job.GetStatusAsync()).Periods);
    }

    [Theory]
    [InlineData(false, "cancel it and then rerun it")]
    [InlineData(true, "cancel it first")]
    public async Task Running_tick_is_repeated_or_marked_after_its_cancellation(bool marks, string advice)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartAsync(
            client, Named("a"), static (tick, stop) => tick.Run == 0 ? BlockAsync(tick, stop) : Task.CompletedTask);
        var job = new DistributedJobController(client, JobPath);
        Clock.Set("01:00");
        await AttemptAsync(1);
        await AdvisesAsync(advice, CommandAsync());

        await job.CancelAsync(At("01:00"));
        await Wait.UntilAsync(async () => (await job.GetResultsAsync()).Count == 1);
        await CommandAsync();

        await Wait.UntilAsync(async () => (await job.GetStatusAsync()).Periods is [{ State: TickState.Succeeded }]);

        Task CommandAsync() => marks ? job.MarkSucceededAsync(At("01:00")) : job.RunAgainAsync(At("01:00"));
    }

    [Fact]
    public async Task Tick_in_too_many_ranges_is_marked_after_the_cancellation_of_all()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        Clock.Set("05:30");
        await (await StartAsync(client, Named("a"), schedule: JobSchedule.Every(TimeSpan.FromHours(1)))).DisposeAsync();
        var job = new DistributedJobController(client, JobPath);
        for (int day = 1; day <= JobControl.MaxEntries; day++)
            await job.FillAsync(At("00:00").AddDays(-day), At("05:00"));
        await AdvisesAsync("to divide a range; cancel all", job.MarkSucceededAsync(At("03:00"), At("04:00")));

        await job.CancelAsync();

        await job.MarkSucceededAsync(At("03:00"), At("04:00"));
        Assert.Contains(new JobPeriod(At("03:00"), At("04:00"), TickState.Succeeded), (await job.GetStatusAsync()).Periods);
    }

    [Fact]
    public async Task Job_whose_path_has_other_data_runs_at_another()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string taken = NewPath();
        await client.CreateAsync(taken, "other data");
        var job = new DistributedJob(client, taken, Hourly, Named("a"));
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => job.RunAsync(BlockAsync, default).WaitAsync(Soon));
        Assert.EndsWith("use another path", failure.Message);

        await using var running = await StartAsync(client, Named("a"));

        Clock.Set("01:00");
        await ExpectAsync(client, "01:00 Succeeded");
    }

    private static async Task AdvisesAsync(string advice, Task command) =>
        Assert.Contains(advice, (await Assert.ThrowsAsync<InvalidOperationException>(() => command)).Message);
}
