using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Work of jobs and queues that returns, instead of throwing, when its token is cancelled.</summary>
public sealed class InterruptedWorkTests(Servers servers) : JobTest(servers)
{
    private static readonly DistributedQueueOptions _once = new() { MaxAttempts = 1 };

    private readonly TaskCompletionSource _began = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_releases_a_tick_unless_it_is_marked(bool isMarked)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using (await StartAsync(
            client, Named("first"), (tick, token) => LoopAsync(token, isMarked ? tick.MarkComplete : null)))
        {
            Clock.Set("01:00");
            await Wait.ForAsync(_began.Task);
        }
        await using var second = await StartAsync(client, Named("second"));
        var result = Assert.Single(await ExpectAsync(client, "01:00 Succeeded"));
        Assert.Equal(isMarked ? ("first", 1) : ("second", 2), (result.Owner, result.Attempts));
    }

    [Fact]
    public async Task Lost_claim_leaves_a_tick_to_the_takeover()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var job = await StartAsync(
            client, Named("one"), (tick, token) => tick.Attempt == 1 ? LoopAsync(token) : Task.CompletedTask);
        Clock.Set("01:00");
        await client.DeleteAsync((await AttemptAsync(1)).Path);
        Assert.Equal(2, Assert.Single(await ExpectAsync(client, "01:00 Succeeded")).Attempts);
    }

    [Theory]
    [InlineData(false, "cancelled by an operator")]
    [InlineData(true, "the time limit of 00:00:00.0500000 is exceeded")]
    public async Task Time_limit_and_operator_fail_a_tick(bool hasLimit, string message)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Named("one") with { TimeLimit = hasLimit ? TimeSpan.FromMilliseconds(50) : null };
        await using var job = await StartAsync(client, options, (_, token) => LoopAsync(token));
        Clock.Set("01:00");
        await Wait.ForAsync(_began.Task);
        if (!hasLimit)
            await new DistributedJobController(client, JobPath).CancelAsync();
        Assert.Equal(message, Assert.Single(await ExpectAsync(client, "01:00 Failed")).Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_releases_an_element_unless_it_is_marked(bool isMarked)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = await FillAsync(client, _once);
        await using (new Running(stop =>
            queue.RunAsync((item, token) => LoopAsync(token, isMarked ? item.MarkComplete : null), stop)))
        {
            await Wait.ForAsync(_began.Task);
        }
        Assert.Equal(isMarked ? 0 : 1, (await OptionalRead.ChildrenAsync(client, queue.Path, default)).Count);
        if (!isMarked)
            Assert.Equal(1, (await Wait.ForAsync(queue.TakeAsync())).Attempt);
    }

    [Fact]
    public async Task Element_that_ends_during_the_draining_is_completed()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = await FillAsync(client, _once);
        await using (new Running(draining => queue.RunAsync((_, _) => LoopAsync(draining), draining, CancellationToken.None)))
            await Wait.ForAsync(_began.Task);
        Assert.Empty(await OptionalRead.ChildrenAsync(client, queue.Path, default));
        Assert.Empty(await queue.DeadLetters.ReadAsync().ToListAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Time_limit_fails_an_element(bool isDraining)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = await FillAsync(client, _once with { TimeLimit = TimeSpan.FromMilliseconds(200) });
        using var draining = new CancellationTokenSource();
        await using var worker = new Running(stop => queue.RunAsync(WorkAsync, draining.Token, stop));
        await Wait.UntilAsync(async () => await queue.DeadLetters.ReadAsync().AnyAsync());
        Assert.Contains("time limit", (await queue.DeadLetters.ReadAsync().SingleAsync()).Reason);

        Task WorkAsync(QueueItem item, CancellationToken token)
        {
            if (isDraining)
                draining.Cancel();
            return LoopAsync(token);
        }
    }

    private async Task<DistributedQueue> FillAsync(ICoordinationClient client, DistributedQueueOptions options)
    {
        var queue = new DistributedQueue(client, Sibling("queue"), Sibling("claims"), options);
        await queue.PutAsync("order"u8.ToArray());
        return queue;
    }

    private async Task LoopAsync(CancellationToken cancellationToken, Action? atEnd = null)
    {
        _began.TrySetResult();
        while (!cancellationToken.IsCancellationRequested)
            await Task.Delay(1, CancellationToken.None);
        atEnd?.Invoke();
    }
}
