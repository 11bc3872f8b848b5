using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>Recipes while a server rejects many writes in a row and the session continues, as with a full disk.</summary>
public sealed class RejectionTests(Servers servers) : ClientTest(servers)
{
    [Fact]
    public async Task Lock_is_released_after_rejected_deletions()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var faulty = FaultyClient.Around(client);
        var mutex = new DistributedLock(faulty.Client, NewPath());
        var held = await mutex.AcquireAsync();
        Reject(faulty, static request => request.MayDelete, times: 3);
        await held.DisposeAsync();
        Assert.Null(await client.ExistsAsync(held.Path));
    }

    [Fact]
    public async Task Release_continues_after_its_caller_has_returned()
    {
        var time = new ManualTimeProvider();
        await using var client = await ConnectAsync(ServerKind.Silo);
        var faulty = FaultyClient.Around(client, time);
        var held = await new DistributedLock(faulty.Client, NewPath()).AcquireAsync();
        var rejections = Reject(faulty, static request => request.MayDelete, times: 2 * Retry.MaxFailures);
        var releasing = held.DisposeAsync().AsTask();
        time.Advance(held.Session.Timeout);
        await Wait.ForAsync(releasing);
        Assert.NotNull(await client.ExistsAsync(held.Path));
        await AdvanceUntilAsync(time, async () => await client.ExistsAsync(held.Path) is null);
        Assert.Equal(2 * Retry.MaxFailures, rejections());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Candidate_continues_after_rejected_creates(bool isSelector)
    {
        var time = new ManualTimeProvider();
        await using var client = await ConnectAsync(ServerKind.Silo);
        var faulty = FaultyClient.Around(client, time);
        Reject(faulty, static request => request.IsCreate, times: 2 * Retry.MaxFailures + 5);
        await using var latch = new LeaderLatch(faulty.Client, NewPath());
        var leading = isSelector
            ? new LeaderSelector(faulty.Client, NewPath()).LeadAsync(static (_, _) => Task.CompletedTask) : latch.LeadAsync();
        await AdvanceUntilAsync(time, () => Task.FromResult(leading.IsCompleted));
        await leading;
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    public async Task Lasting_rejection_reaches_the_caller_of_an_acquisition(int timeout)
    {
        var time = new ManualTimeProvider();
        await using var client = await ConnectAsync(ServerKind.Silo);
        var faulty = FaultyClient.Around(client, time);
        var rejections = Reject(faulty, static request => request.IsCreate, times: int.MaxValue);
        var acquiring = new DistributedLock(faulty.Client, NewPath()).TryAcquireAsync(TimeSpan.FromMilliseconds(timeout));
        await Wait.UntilAsync(() => rejections() > 1);
        await AdvanceUntilAsync(time, () => Task.FromResult(acquiring.IsCompleted));
        Assert.Equal(ErrorCode.SystemError, (await Assert.ThrowsAsync<CoordinationException>(() => acquiring)).Code);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(60_000)]
    public async Task Attempt_without_a_response_reports_no_other_holder(int timeout)
    {
        var time = new ManualTimeProvider();
        await using var client = new CoordinationClient(new() { ConnectionString = $"127.0.0.1:{FreePort.Take()}" });
        var mutex = new DistributedLock(FaultyClient.Around(client, time).Client, NewPath());

        var acquiring = mutex.TryAcquireAsync(TimeSpan.FromMilliseconds(timeout));
        time.Advance(TimeSpan.FromMilliseconds(Math.Max(timeout, 5000)));

        Assert.Equal("lock", (await Assert.ThrowsAsync<ConnectionLossException>(() => acquiring)).Operation);
    }

    [Fact]
    public async Task Holder_notices_the_deletion_of_its_znode_after_a_failed_watch()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var faulty = FaultyClient.Around(client);
        faulty.FailOnce(static request => request.Path.Contains("-lock-0", StringComparison.Ordinal), RequestFault.Rejected);
        await using var held = await new DistributedLock(faulty.Client, NewPath()).AcquireAsync();
        await client.DeleteAsync(held.Path);
        await Wait.UntilAsync(() => held.LostToken.IsCancellationRequested);
    }

    private static Func<int> Reject(FaultyClient faulty, Func<SentRequest, bool> isMatch, int times)
    {
        int matches = 0;
        faulty.Choose = request => isMatch(request) && Interlocked.Increment(ref matches) <= times ? RequestFault.Rejected : null;
        return () => Math.Min(matches, times);
    }

    private static Task AdvanceUntilAsync(ManualTimeProvider time, Func<Task<bool>> condition) => Wait.UntilAsync(() =>
    {
        time.Advance(TimeSpan.FromSeconds(2));
        return condition();
    });
}
