using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Writing;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>The wait for the clients that a slow flush has answered.</summary>
public sealed class CommitPacingTests
{
    private static readonly TimeSpan _flush = TimeSpan.FromMilliseconds(2);

    [Theory]
    [InlineData(0.1, 0)]
    [InlineData(1.9, 0)]
    [InlineData(2, 1)]
    [InlineData(10, 2)]
    [InlineData(500, 4)]
    public void Wait_is_short_beside_the_flush(double flush, int wait) =>
        Assert.Equal(TimeSpan.FromMilliseconds(wait), new CommitPacing().FindWait(TimeSpan.FromMilliseconds(flush)));

    [Theory]
    [InlineData(25, 10, 0)]
    [InlineData(24, 1, 0)]
    [InlineData(24, 3, 2)]
    [InlineData(24, 10, CommitPacing.MaxBatchesWithoutWait)]
    public void Wait_becomes_rare_unless_half_of_the_clients_write_again(int arrived, int waits, int skipped)
    {
        var pacing = new CommitPacing();
        for (int wait = 0; wait < waits; wait++)
            pacing.Waited(answered: 50, arrived);
        Assert.Equal(skipped, Enumerable.Range(0, 100).First(_ => pacing.FindWait(_flush) > TimeSpan.Zero));
    }

    [Theory]
    [InlineData("requests")]
    [InlineData("full rows")]
    [InlineData("stop")]
    public async Task Wait_ends_early(string reason)
    {
        await using var writer = new WriterInProcess(new MemoryLog());
        var waiting = Task.Factory.StartNew(
            () => writer.Pipeline.Batches.TryAwaitRequests(20, TimeSpan.FromHours(1)),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        writer.Submit(Writes.Create("/a"));
        await Wait.AssertPendingAsync(waiting);

        var set = Writes.Set("/a", reason == "full rows" ? new string('x', 100_000) : "x");
        writer.Submit(set, set);
        await Wait.AssertPendingAsync(waiting);
        if (reason == "stop")
            writer.Pipeline.Stop();
        else
            writer.Submit([.. Enumerable.Repeat(set, reason == "requests" ? 17 : 15)]);
        await Wait.ForAsync(waiting);
    }
}
