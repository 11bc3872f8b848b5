using Coordination.Client.Recipes;
using Quartz;
using Quartz.Extensibility;
using static Coordination.Client.Tests.Jobs.Firing.QuartzInstance;

namespace Coordination.Client.Tests.Jobs.Firing;

/// <summary>The retries and the continuations of a firing that an instance has vetoed.</summary>
[Trait("Length", "long")]
public sealed class VetoedFiringTests(FiringTests.Server server) : IClassFixture<FiringTests.Server>
{
    private const string LockPath = "/quartz/locks/DEFAULT.a";

    private static readonly RetryPolicy s_twice = RetryPolicy.Fixed(2, TimeSpan.FromMilliseconds(50));

    private readonly CoordinationClientOptions _options = server.NewApplication();

    // Before the start of the process, so that no trigger counts as one of the startup.
    private readonly DateTimeOffset _past =
        DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()).AddHours(-5);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Attempt_that_waits_keeps_its_retries_and_its_continuations(int waitingAttempt)
    {
        await using var instance = await StartAsync(_options);
        var mutex = LockOf(instance);
        var acquiring = waitingAttempt == 0 ? Task.FromResult(await mutex.AcquireAsync()) : null;
        instance.Work = async context =>
        {
            // The lock is fair, so the test gets it before the retry.
            if (context is { JobDetail.Key.Name: "a", RetryAttempt: 0 } && waitingAttempt == 1)
            {
                acquiring = mutex.AcquireAsync();
                await Wait.UntilAsync(async () => (await instance.Client.GetChildrenAsync(LockPath)).Names.Count == 2);
            }
            if (context is { JobDetail.Key.Name: "a", RetryAttempt: < 2 })
                throw new IOException();
        };
        await ScheduleChainAsync(instance, isExclusive: true, s_twice);
        await VetoedAsync(instance);
        Assert.Equal(waitingAttempt, instance.Runs.Count);

        await (await acquiring!).DisposeAsync();

        await Wait.UntilAsync(() => instance.Runs.Count == 5, () => string.Join(", ", Describe(instance)));
        Assert.Equal(["a 0", "a 1", "a 2", "b 0", "c 0"], Describe(instance));
        Assert.All(instance.Runs.Take(3), run => Assert.Equal(_past, run.ScheduledFireTimeUtc));
    }

    [Fact]
    public async Task Retry_after_a_wait_yields_to_the_next_firing()
    {
        await using var instance = await StartAsync(_options);
        instance.Work = static _ => throw new IOException();
        var held = await LockOf(instance).AcquireAsync();
        var daily = Trigger("a", _past, SimpleScheduleBuilder.Create().WithInterval(TimeSpan.FromDays(1)).RepeatForever());
        ((IMutableTrigger)daily).RetryPolicy = RetryPolicy.Fixed(1, TimeSpan.FromDays(1));
        await instance.Scheduler.ScheduleJob(Job("a", isExclusive: true), daily);
        await Wait.UntilAsync(async () => await instance.NextFiringAsync("a") > _past
            && (await instance.Client.GetChildrenAsync(LockPath)).Names.Count == 2);

        await held.DisposeAsync();

        await Wait.UntilAsync(async () =>
            !instance.Runs.IsEmpty && await instance.Scheduler.GetTrigger(instance.Runs.First().Trigger.Key) is null);
        Assert.False(Assert.Single(instance.Runs).RetryScheduled);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Continuations_run_once_in_the_instance_that_finishes_their_parent(bool isOwnerLost)
    {
        await using var owner = await StartAsync(_options);
        await using var other = await StartAsync(_options);
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        owner.Work = context => end.Task.WaitAsync(context.CancellationToken);
        await ScheduleChainAsync(owner, isExclusive: false, policy: null);
        await Wait.UntilAsync(() => owner.Runs.Count == 1);
        await ScheduleChainAsync(other, isExclusive: false, policy: null);
        await VetoedAsync(other);
        Assert.Empty(await other.Scheduler.GetTriggerKeys(GroupMatcher<TriggerKey>.AnyGroup()));

        if (isOwnerLost)
            await owner.Client.DisposeAsync();
        else
            end.SetResult();

        await Wait.UntilAsync(() => (isOwnerLost ? other : owner).Runs.Count == 3);
        Assert.Equal(["a 0", "b 0", "c 0"], Describe(isOwnerLost ? other : owner));
        Assert.Equal(isOwnerLost ? ["a 0"] : [], Describe(isOwnerLost ? owner : other));
    }

    [Fact]
    public async Task Continuation_that_repeats_is_unscheduled_with_an_error()
    {
        var log = new RecordedLog();
        await using var instance = await StartAsync(_options with { LoggerFactory = log });
        await instance.Scheduler.ScheduleJob(Job("a"), Trigger("a", _past.AddDays(1)));
        var hourly = TriggerBuilder.Create().WithIdentity("b").WithCronSchedule("0 0 * * * ?").StartAfter(new TriggerKey("a"));

        await instance.Scheduler.ScheduleJob(Job("b"), hourly.Build());

        Assert.Null(await instance.Scheduler.GetTrigger(new TriggerKey("b")));
        Assert.Contains(log.Warnings, static line => line.Contains("DEFAULT.b", StringComparison.Ordinal));
    }

    private static DistributedLock LockOf(QuartzInstance instance) => new(instance.Client, LockPath);

    private static List<string> Describe(QuartzInstance instance) =>
        [.. instance.Runs.Select(static run => $"{run.JobDetail.Key.Name} {run.RetryAttempt}")];

    private static Task VetoedAsync(QuartzInstance instance) =>
        Wait.UntilAsync(async () => await instance.Scheduler.GetTrigger(new TriggerKey("a")) is null);

    // The trigger b follows any outcome of a, and c follows the success of b.
    private async Task ScheduleChainAsync(QuartzInstance instance, bool isExclusive, RetryPolicy? policy)
    {
        var scheduler = instance.Scheduler;
        await scheduler.Standby();
        await scheduler.ScheduleJob(Job("a", isExclusive), Trigger("a", _past).GetTriggerBuilder().WithRetryPolicy(policy).Build());
        await scheduler.ScheduleJob(Job("b"), After("a", "b", ContinuationCondition.OnAnyOutcome));
        await scheduler.ScheduleJob(Job("c"), After("b", "c", ContinuationCondition.OnSuccess));
        await scheduler.Start();

        ITrigger After(string parent, string name, ContinuationCondition condition) =>
            TriggerBuilder.Create().WithIdentity(name).StartAt(_past).StartAfter(new TriggerKey(parent), condition).Build();
    }
}
