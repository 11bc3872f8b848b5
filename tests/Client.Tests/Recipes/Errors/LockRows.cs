using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>The rows of the recipes that have holders: locks, leaders, jobs and partitions.</summary>
internal static class LockRows
{
    private static readonly TimeSpan _delay = TimeSpan.FromMilliseconds(1);
    private static readonly JobSchedule _hourly = JobSchedule.Every(TimeSpan.FromHours(1));
    private static readonly DateTimeOffset _tick = DateTimeOffset.UtcNow;

    public static IEnumerable<RecipeRow> All => Rows.Select(static row => row with
    {
        MayIgnore = request => IsOptional(request) || row.MayIgnore(request),
    });

    private static RecipeRow[] Rows =>
    [
        Lock("lock", "DistributedLock.AcquireAsync LockHandle.DisposeAsync",
            static async (trial, _) => await new DistributedLock(trial.Client, trial.Path).AcquireAsync()),
        Lock("lock with a delay and a lost holder", "DistributedLock.TryAcquireAsync",
            static (trial, _) => new DistributedLock(trial.Client, trial.Path) { LockDelay = _delay }.TryAcquireAsync(Wait.Timeout))
            with
        {
            Prepare = static async trial => await trial.Observer.EnsurePathAsync($"{trial.Path}/held-{Guid.NewGuid()}-1x"),
            Check = static async trial => Assert.True(trial.HasEndedSession || trial.HasFailedPermanently
                || (await trial.Observer.GetChildrenAsync(trial.Path)).Names.Count == 0, "a marker is left"),
        },
        new("single attempts", "DistributedLock.TryAcquireAsync DistributedSemaphore.TryAcquireAsync", static async (trial, _) =>
        {
            await using var mutex = await new DistributedLock(trial.Client, trial.Path).TryAcquireAsync(TimeSpan.Zero);
            await using var lease = await new DistributedSemaphore(trial.Client, trial.Path, 1).TryAcquireAsync(TimeSpan.Zero);
        }),
        Lock("write and read lock", "DistributedReadWriteLock.AcquireWriteAsync DistributedReadWriteLock.AcquireReadAsync",
            static async (trial, caller) => await (caller == 0 ? Both(trial).AcquireWriteAsync() : Both(trial).AcquireReadAsync())),
        Lock("read and write lock", "DistributedReadWriteLock.TryAcquireReadAsync DistributedReadWriteLock.TryAcquireWriteAsync",
            static (trial, caller) =>
                caller == 0 ? Both(trial).TryAcquireReadAsync(Wait.Timeout) : Both(trial).TryAcquireWriteAsync(Wait.Timeout)),
        Lock("semaphore", "DistributedSemaphore.AcquireAsync",
            static async (trial, _) => await new DistributedSemaphore(trial.Client, trial.Path, 1).AcquireAsync()),
        new("live semaphore", "DistributedSemaphore.AcquireAsync DistributedSemaphore.TryAcquireAsync", static async (trial, _) =>
        {
            var semaphore = new DistributedSemaphore(trial.Client, trial.Path, trial.Path);
            await using var held = await new DistributedSemaphore(trial.Observer, trial.Path, trial.Path).AcquireAsync();
            var waiting = semaphore.AcquireAsync();
            await Wait.UntilAsync(async () =>
                waiting.IsCompleted || await trial.Observer.ExistsAsync($"{trial.Path}/locks") is { NumChildren: > 0 });
            await held.DisposeAsync();
            await using (var lease = await waiting)
                await trial.HoldAsync(lease.FencingToken, () => lease.IsHeld);
            await using var free = await semaphore.TryAcquireAsync(TimeSpan.Zero);
        })
        {
            Prepare = static async trial => await trial.Observer.CreateAsync(trial.Path, "1"),
            MayIgnore = IsOptionalWithCount,
        },
        new("multi-lock", "DistributedMultiLock.AcquireAsync DistributedMultiLock.TryAcquireAsync MultiLockHandle.DisposeAsync",
            static async (trial, caller) =>
            {
                var locks = new DistributedMultiLock(trial.Client, [trial.Path + "/a", trial.Path + "/b"]);
                await using var held = caller == 0 ? await locks.AcquireAsync() : await locks.TryAcquireAsync(Wait.Timeout);
                await trial.HoldAsync(held!.Handles[0].FencingToken, () => held.IsHeld);
            }),
        new("latch", "LeaderLatch.Start LeaderLatch.LeadAsync LeaderLatch.DisposeAsync", static async (trial, _) =>
        {
            await using var latch = new LeaderLatch(trial.Client, trial.Path);
            latch.Start();
            var lead = await latch.LeadAsync();
            await trial.HoldAsync(lead.FencingToken, () => lead.IsHeld);
        }),
        new("selector", "LeaderSelector.LeadAsync", static (trial, _) =>
            new LeaderSelector(trial.Client, trial.Path).LeadAsync(
                (lead, _) => trial.HoldAsync(lead.FencingToken, () => lead.IsHeld))),
        new("repeating selector", "LeaderSelector.LeadRepeatedlyAsync", static (trial, _) =>
        {
            int periods = 0;
            return UntilStoppedAsync(stop => new LeaderSelector(trial.Client, trial.Path).LeadRepeatedlyAsync(
                async (lead, _) =>
                {
                    await trial.HoldAsync(lead.FencingToken, () => lead.IsHeld);
                    if (++periods == 2)
                        await stop.CancelAsync();
                },
                stop.Token));
        }),
        new("one tick", "DistributedJob.RunTickAsync", static (trial, _) => Job(trial, _hourly).RunTickAsync(_tick, (tick, _) =>
        {
            trial.Done();
            return trial.HoldAsync(tick.FencingToken, () => tick.IsHeld);
        }))
        {
            Check = static async trial =>
            {
                // A tick runs again if its result cannot be recorded.
                if (trial.HasEndedSession || trial.HasFailedPermanently)
                    return;
                var result = Assert.Single(await new DistributedJob(trial.Observer, trial.Path, _hourly).GetResultsAsync());
                Assert.Equal((JobOutcome.Succeeded, 1), (result.Outcome, result.Attempts));
                trial.AssertEffects(1);
            },
        },
        new("recurring job", "DistributedJob.RunAsync", static (trial, _) => trial.RunUntilWorkStopsAsync(stop =>
            Job(trial, new OneTick()).RunAsync(
                async (tick, _) =>
                {
                    await trial.HoldAsync(tick.FencingToken, () => tick.IsHeld);
                    tick.MarkComplete();
                    await stop.CancelAsync();
                },
                stop.Token)))
        {
            Prepare = OneTick.PrepareAsync,
        },
        new("extra run with a dependency and a slot", "DistributedJob.RunNowAsync", static (trial, caller) => new DistributedJob(
            trial.Client, $"{trial.Path}/{caller}", _hourly,
            new() { Logger = trial.Logger, DependsOn = ["first"], Slots = $"{trial.Path}/slots" })
            .RunNowAsync((tick, _) => trial.HoldAsync(tick.FencingToken, () => tick.IsHeld, maxHolders: 2)))
        {
            Prepare = static trial => new DistributedJob(trial.Observer, $"{trial.Path}/first", new OneTick())
                .RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => Task.CompletedTask),
        },
        // The row above needs a place only if its callers happen to overlap.
        new("place among those who wait for a slot", "DistributedJob.RunNowAsync", static async (trial, _) =>
        {
            var turn = new SlotWaiter(trial.Client, trial.Path);
            try
            {
                Assert.False(await Attempts.RunAsync(trial.Client, () => turn.TryAsync(0, static _ => { }, default), default));
            }
            finally
            {
                turn.Leave();
            }
        })
        {
            Prepare = static async trial => await trial.Observer.EnsurePathAsync(trial.Path),
        },
        new("operator", string.Join(' ', "Pause Resume RunNow RunAgain Fill Cancel GetStatus GetResults".Split(' ')
                .Select(static name => $"DistributedJobController.{name}Async")),
            static async (trial, _) =>
            {
                var job = new DistributedJobController(trial.Client, trial.Path);
                await job.PauseAsync();
                await job.RunAgainAsync((await job.GetResultsAsync())[0].Tick);
                await job.FillAsync(_tick.AddDays(-1), _tick);
                await job.RunNowAsync();
                await job.ResumeAsync();
                Assert.NotEmpty((await job.GetStatusAsync()).Requested);
                if (trial.Callers == 1)
                    await job.CancelAsync();
            })
        {
            Prepare = static trial =>
                new DistributedJob(trial.Observer, trial.Path, _hourly).RunTickAsync(_tick, static (_, _) => Task.CompletedTask),
            MayReport = RecipeRow.Always,
        },
        new("operator after a failure", string.Join(' ', "MarkSucceeded RunWithoutDependencies RunAgainWithDependents".Split(' ')
                .Select(static name => $"DistributedJobController.{name}Async")),
            static async (trial, _) =>
            {
                var job = new DistributedJobController(trial.Client, trial.Path);
                var tick = _hourly.Latest(_tick)!.Value;
                await job.MarkSucceededAsync(tick);
                await job.RunWithoutDependenciesAsync(tick);
                Assert.Single(await job.RunAgainWithDependentsAsync(tick, trial.Path));
            })
        {
            Prepare = static trial =>
                new DistributedJob(trial.Observer, trial.Path, _hourly).RunTickAsync(_tick, static (_, _) => Task.CompletedTask),
            MayReport = RecipeRow.Always,
        },
        new("partitions", "PartitionGroup.RunAsync", static (trial, _) => UntilStoppedAsync(stop =>
            new PartitionGroup(trial.Client, trial.Path, 1, new() { Standbys = 1, Logger = trial.Logger }).RunAsync(
                async (partition, _) =>
                {
                    await trial.HoldAsync(partition.FencingToken, () => partition.IsHeld);
                    await stop.CancelAsync();
                },
                static (_, _) => Task.CompletedTask, stop.Token))),
    ];

    // The watch of a holder on its own znode, and the list that is sent together with a create that fails.
    internal static bool IsOptional(SentRequest request) =>
        request.Method is nameof(ICoordinationClient.ExistsAsync) or nameof(ICoordinationClient.GetChildrenAsync);

    // The count is also read together with a create that fails.
    internal static bool IsOptionalWithCount(SentRequest request) =>
        IsOptional(request) || (request.Method == nameof(ICoordinationClient.GetDataAsync) && !request.Path.Contains("/queue"));

    private static DistributedReadWriteLock Both(Trial trial) => new(trial.Client, trial.Path);

    private static DistributedJob Job(Trial trial, JobSchedule schedule) =>
        new(trial.Client, trial.Path, schedule, new() { Logger = trial.Logger, MissedAfter = TimeSpan.FromDays(1) });

    private static RecipeRow Lock(string name, string operations, Func<Trial, int, Task<LockHandle?>> acquire) => new(
        name, operations,
        async (trial, caller) =>
        {
            await using var held = await acquire(trial, caller);
            Assert.NotNull(held);
            await trial.HoldAsync(held.FencingToken, () => held.IsHeld);
        });

    private static async Task UntilStoppedAsync(Func<CancellationTokenSource, Task> run)
    {
        using var stop = new CancellationTokenSource();
        try
        {
            await run(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The work has stopped the recipe.
        }
    }
}
