using Coordination.Client.Recipes;
using Quartz;
using static Coordination.Client.Tests.Jobs.Firing.QuartzInstance;

namespace Coordination.Client.Tests.Jobs.Firing;

/// <summary>Compares coordinated schedulers with plain Quartz.NET and with its cluster's rules.</summary>
[Trait("Length", "long")]
public sealed class FiringTests(FiringTests.Server server) : IClassFixture<FiringTests.Server>, IAsyncLifetime
{
    private readonly CoordinationClientOptions _options = server.NewApplication();
    private readonly List<QuartzInstance> _instances = [];
    private readonly TaskCompletionSource _end = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // All triggers fire a whole number of half hours from this time, so none is due while a test runs.
    private readonly DateTimeOffset _past = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() - 15 * 60);

    private List<IJobExecutionContext> Runs => [.. _instances.SelectMany(static instance => instance.Runs)];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _end.TrySetResult();
        foreach (var instance in _instances)
            await instance.DisposeAsync();
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(3, 3)]
    [InlineData(3, 4)]
    public async Task Instances_run_the_firings_of_plain_Quartz(int count, int seed)
    {
        await using var plain = await QuartzInstance.StartAsync(null);
        QuartzInstance[] all = [plain, .. await StartAsync(count)];
        var random = new Random(seed);
        var triggers = Triggers().ToList();
        string[] names = [.. triggers.Select(static (_, index) => $"t{index}")];
        foreach (var (name, create) in names.Zip(triggers))
        {
            var (job, start) = (Job(name, isExclusive: random.Next(4) == 0, isDurable: true), _past.AddHours(-random.Next(1, 9)));
            foreach (var instance in all)
            {
                await instance.AddAsync(job);
                await instance.Scheduler.ScheduleJob(create(name, start));
            }
        }
        await CompareAsync();
        for (int round = 0; round < 5; round++)
        {
            foreach (string name in random.GetItems(names, 10).Distinct())
            {
                var (change, create, start) =
                    (random.Next(5), triggers[random.Next(triggers.Count)], _past.AddHours(-random.Next(6)));
                // A manual start concerns one scheduler.
                foreach (var instance in change == 0 ? all[..2] : all)
                    await ChangeAsync(instance.Scheduler, change, create(name, start));
            }
            await CompareAsync();
        }
        await DisposeAsync();
        Assert.Equal(Describe(plain.Runs), Describe(Runs));
        Assert.True(plain.Runs.Count > names.Length);

        async Task CompareAsync()
        {
            foreach (var (instance, name) in all.SelectMany(instance => names.Select(name => (instance, name))))
            {
                DateTimeOffset? next = null;
                await Wait.UntilAsync(
                    async () => !((next = await instance.NextFiringAsync(name)) < DateTimeOffset.UtcNow.AddMinutes(1)),
                    () => $"{name} of scheduler {Array.IndexOf(all, instance)} is due at {next - _past}");
            }
            await Task.Delay(Wait.Short * 4);
            await Wait.UntilAsync(
                () => Describe(plain.Runs).SequenceEqual(Describe(Runs)),
                () => $"plain: {string.Join(", ", Describe(plain.Runs).Except(Describe(Runs)))}; "
                    + $"coordinated: {string.Join(", ", Describe(Runs).Except(Describe(plain.Runs)))}");
        }
    }

    [Theory]
    [InlineData("FREQ=DAILY;BYHOUR=9;BYMINUTE=30;COUNT=4", 1, 4)]
    [InlineData("FREQ=DAILY;COUNT=4", 4000, 4)]
    [InlineData("freq=weekly;interval=2;byday=MO,WE;count=4", 7 * 86_400, 4)]
    [InlineData("RRULE:FREQ=MONTHLY;BYHOUR=9,17;COUNT=4", 86_400, 4)]
    public async Task Recurrence_rule_runs_once_although_instances_start_apart(string rule, int secondsApart, int firings)
    {
        // The Monday that begins a fortnight.
        var start = new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero);
        start = start.AddDays(DateOnly.FromDateTime(start.DateTime).DayNumber % 14);
        foreach (var instance in await StartAsync(2, threads: 1))
        {
            var schedule = RecurrenceScheduleBuilder.Create(rule).InTimeZone(TimeZoneInfo.Utc);
            await instance.Scheduler.ScheduleJob(Job("a"), Trigger("a", start, schedule));
            await Wait.UntilAsync(async () => await instance.Scheduler.GetJobDetail(new JobKey("a")) is null);
            start = start.AddSeconds(secondsApart);
        }
        Assert.Equal([firings, 0], _instances.Select(static instance => instance.Runs.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Three_instances_run_three_times_as_many_jobs(bool isExclusive)
    {
        foreach (var instance in await StartAsync(3, threads: 4))
        {
            instance.Work = _ => _end.Task;
            // The later firings of an exclusive job wait in the other instances.
            var schedule = SimpleScheduleBuilder.Create().WithInterval(TimeSpan.FromMinutes(1))
                .WithRepeatCount(isExclusive ? 2 : 0);
            for (int job = 0; job < 12; job++)
                await instance.Scheduler.ScheduleJob(Job($"{job}", isExclusive), Trigger($"{job}", _past, schedule));
        }
        await Wait.UntilAsync(() => Runs.Count >= 12);
        Assert.Equal(12, Runs.DistinctBy(static run => run.JobDetail.Key).Count());
        _end.SetResult();
        await Wait.UntilAsync(() => Runs.Count >= (isExclusive ? 36 : 12), () => string.Join(", ", Describe(Runs)));
        await DisposeAsync();
        Assert.Distinct(Runs.Select(static run => (run.JobDetail.Key, run.ScheduledFireTimeUtc)));
    }

    [Theory]
    [InlineData(QuartzRecovery.Always, false, JobOutcome.Succeeded)]
    [InlineData(QuartzRecovery.IfRequested, true, JobOutcome.Succeeded)]
    [InlineData(QuartzRecovery.IfRequested, false, JobOutcome.Abandoned)]
    public async Task Lost_job_is_recovered_by_the_rule(QuartzRecovery recovery, bool isRequested, JobOutcome outcome)
    {
        var instances = await StartAsync(2, recovery: recovery);
        instances[0].Work = static context => Task.Delay(Timeout.Infinite, context.CancellationToken);
        foreach (var instance in instances)
        {
            var trigger = Trigger("a", _past);
            trigger.JobDataMap["order"] = "7";
            await instance.Scheduler.ScheduleJob(Job("a", requestsRecovery: isRequested), trigger);
            await Wait.UntilAsync(() => Runs.Count == 1);
        }
        await Wait.UntilAsync(async () => await instances[1].Scheduler.GetJobDetail(new JobKey("a")) is null);
        await instances[0].Client.DisposeAsync();
        var job = new DistributedJobController(instances[1].Client, Runs[0].GetJobTick().JobPath);
        await Wait.UntilAsync(async () => (await job.GetResultsAsync()).Count > 0);
        Assert.Equal(outcome, (await job.GetResultsAsync())[0].Outcome);
        Assert.Equal(outcome == JobOutcome.Succeeded ? [false, true] : [false], Runs.Select(static run => run.Recovering));
        Assert.All(Runs.Skip(1), run => Assert.Equal(
            (new TriggerKey("a"), _past, "7"),
            (run.RecoveringTriggerKey, run.ScheduledFireTimeUtc, run.MergedJobDataMap["order"])));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Waiting_firing_of_a_paused_or_deleted_job_is_passed_on(bool isDeleted)
    {
        var (instances, key) = (await StartAsync(2, threads: 1), new JobKey("a"));
        instances[0].Work = static context => Task.Delay(Timeout.Infinite, context.CancellationToken);
        foreach (var instance in instances)
        {
            var hourly = SimpleScheduleBuilder.Create().WithInterval(TimeSpan.FromHours(1)).RepeatForever();
            await instance.Scheduler.ScheduleJob(Job("a"), Trigger("a", _past, hourly));
            await Wait.UntilAsync(async () => Runs.Count == 1 && await instance.NextFiringAsync("a") > _past);
        }
        // A firing frees the only thread when it begins to wait. Until then it would run despite a pause, as in plain Quartz.NET.
        await instances[1].Scheduler.ScheduleJob(Job("next"), Trigger("next", _past));
        await Wait.UntilAsync(() => Runs.Count == 2);
        if (isDeleted)
            await instances[1].Scheduler.DeleteJob(key);
        else
            await instances[1].Scheduler.PauseJob(key);
        await instances[0].Client.DisposeAsync();
        var job = new DistributedJobController(instances[1].Client, Runs[0].GetJobTick().JobPath);
        await Wait.UntilAsync(async () => (await job.GetStatusAsync()).Running is [{ Attempt: 2, Owner: null }]);
        Assert.Equal(["a", "next"], Runs.Select(static run => run.JobDetail.Key.Name));
        Assert.Equal(isDeleted, await instances[1].Scheduler.GetJobDetail(key) is null);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Later_instances_recover_a_job_once(bool isLostBefore, bool isExclusive)
    {
        var job = Job("a", isExclusive, requestsRecovery: true);
        var hourly = SimpleScheduleBuilder.Create().WithInterval(TimeSpan.FromHours(1)).RepeatForever();
        var owner = (await StartAsync(1))[0];
        owner.Work = static context => Task.Delay(Timeout.Infinite, context.CancellationToken);
        await owner.Scheduler.ScheduleJob(job, Trigger("a", _past, hourly));
        await Wait.UntilAsync(() => Runs.Count == 1);
        if (isLostBefore)
            await owner.Client.DisposeAsync();
        foreach (var later in (await StartAsync(2, recovery: QuartzRecovery.IfRequested))[1..])
            await later.Scheduler.ScheduleJob(job, Trigger("a", _past.AddHours(1), hourly));
        var controller = new DistributedJobController(_instances[1].Client, Runs[0].GetJobTick().JobPath);
        // A later instance stores its schedule only after it has read the job with its running tick.
        await Wait.UntilAsync(async () => (await controller.GetStatusAsync()).Next == _past.AddHours(1));
        Assert.True(isLostBefore || Runs.Count == 1);
        await owner.Client.DisposeAsync();
        await Wait.UntilAsync(async () => await controller.GetResultsAsync() is [{ Outcome: JobOutcome.Succeeded, Attempts: 2 }]);
        Assert.Equal(_past.AddHours(1), (await controller.GetStatusAsync()).Next);
        await DisposeAsync();
        Assert.Equal([false, true], Runs.Select(static run => run.Recovering));
        Assert.Equal(new TriggerKey("a"), Runs[1].RecoveringTriggerKey);
    }

    [Fact]
    public async Task Operator_interrupts_a_job()
    {
        var instance = (await StartAsync(1))[0];
        instance.Work = static context => Task.Delay(Timeout.Infinite, context.CancellationToken);
        await instance.Scheduler.ScheduleJob(Job("a"), Trigger("a", _past));
        await Wait.UntilAsync(() => Runs.Count == 1);
        var job = new DistributedJobController(instance.Client, Runs[0].GetJobTick().JobPath);
        await job.CancelAsync();
        await Wait.UntilAsync(async () => await job.GetResultsAsync() is [{ Message: "cancelled by an operator" }]);
    }

#if QUARTZ4
    [Fact]
    public async Task Retries_of_a_trigger_run_where_it_has_failed()
    {
        foreach (var instance in await StartAsync(2))
        {
            instance.Work = static context => context.RetryAttempt < 2 ? throw new IOException() : Task.CompletedTask;
            var trigger = TriggerBuilder.Create().WithIdentity("a").StartAt(_past.AddMinutes(15))
                .WithRetryPolicy(RetryPolicy.Fixed(2, TimeSpan.FromMilliseconds(50))).Build();
            await instance.Scheduler.ScheduleJob(Job("a"), trigger);
            await Wait.UntilAsync(async () => await instance.Scheduler.GetJobDetail(new JobKey("a")) is null);
        }
        Assert.Equal([0, 1, 2], Runs.Select(static run => run.RetryAttempt));
    }
#endif

    private static async Task ChangeAsync(IScheduler scheduler, int change, ITrigger trigger)
    {
        if (change == 0)
        {
            await scheduler.TriggerJob(trigger.JobKey);
            return;
        }
        if (change == 1 && await scheduler.RescheduleJob(trigger.Key, trigger) is not null)
            return;
        await scheduler.UnscheduleJob(trigger.Key);
        if (change == 2)
            await scheduler.Standby();
        if (change == 3)
            await scheduler.PauseAll();
        await scheduler.ScheduleJob(trigger);
        await scheduler.ResumeAll();
        await scheduler.Start();
    }

    // Each kind of trigger with each of its misfire rules.
    private IEnumerable<Func<string, DateTimeOffset, ITrigger>> Triggers()
    {
        var (halfHour, minute, utc) = (TimeSpan.FromMinutes(30), _past.Minute % 30, TimeZoneInfo.Utc);
        (int LastRule, Func<IScheduleBuilder> Create)[] kinds =
        [
            // The other rules count repetitions. Quartz.NET 3 fails with them for a trigger that has none.
            (2, SimpleScheduleBuilder.Create),
            (5, () => SimpleScheduleBuilder.Create().WithInterval(halfHour).WithRepeatCount(5)),
            (5, () => SimpleScheduleBuilder.Create().WithInterval(halfHour * 2).RepeatForever()),
            (2, () => Cron($"0 {minute}/30 * * * ?").InTimeZone(utc)),
            (2, () => CalendarIntervalScheduleBuilder.Create().WithInterval(2, IntervalUnit.Hour).InTimeZone(utc)),
            (2, () => CalendarIntervalScheduleBuilder.Create().WithInterval(1, IntervalUnit.Month).InTimeZone(utc)),
            (2, () => DailyTimeIntervalScheduleBuilder.Create().WithInterval(30, IntervalUnit.Minute).OnEveryDay()
                .StartingDailyAt(MinuteOfDay(minute)).InTimeZone(utc)),
            (2, () => RecurrenceScheduleBuilder.Create($"FREQ=HOURLY;BYMINUTE={minute},{minute + 30}").InTimeZone(utc)),
            (2, () => RecurrenceScheduleBuilder.Create("FREQ=HOURLY;INTERVAL=3").InTimeZone(utc)),
        ];
        return kinds.SelectMany(static kind => Enumerable.Range(-1, kind.LastRule + 2).Select(rule =>
            (Func<string, DateTimeOffset, ITrigger>)((name, start) => Trigger(name, start, kind.Create(), rule))));
    }

    // Manual starts have the time of their call.
    private List<string> Describe(IEnumerable<IJobExecutionContext> runs) =>
    [
        .. runs.CountBy(run =>
            $"{run.JobDetail.Key} {(run.ScheduledFireTimeUtc > _past.AddMinutes(1) ? null : run.ScheduledFireTimeUtc - _past)}")
            .Select(static firing => $"{firing.Key} x{firing.Value}").Order(),
    ];

    private async Task<QuartzInstance[]> StartAsync(int count, int threads = 10, QuartzRecovery recovery = default)
    {
        for (int i = 0; i < count; i++)
            _instances.Add(await QuartzInstance.StartAsync(_options, threads, recovery));
        return [.. _instances];
    }

    public sealed class Server : IAsyncLifetime
    {
        public SiloProcess Silo { get; private set; } = null!;

        /// <summary>The options of an application on another server, for a fixture that is not started.</summary>
        public CoordinationClientOptions? Application { get; init; }

        public CoordinationClientOptions NewApplication() =>
            Application ?? new() { ConnectionString = $"{Silo.HostAndPort}/test-{Guid.NewGuid():n}" };

        public async ValueTask InitializeAsync() => Silo = await SiloProcess.StartAsync();

        public async ValueTask DisposeAsync() => await Silo.DisposeAsync();
    }
}
