using Coordination.Client.Tests.Scheduling.Running;
using Coordination.Scheduler.Configuration;

namespace Coordination.Client.Tests.Scheduling;

/// <summary>A frozen worker that resumes after another has taken over its run cannot overwrite the new results.</summary>
[Trait("Length", "long")]
[Collection(ExclusiveCollection.Name)]
public sealed class FencingTests
{
    [Theory]
    [InlineData("Stop")]
    [InlineData("GoOn")]
    public async Task Worker_that_resumes_too_late_is_rejected(string onLoss)
    {
        await using var cluster = await SchedulerCluster.StartAsync(2, new ClusterSettings
        {
            OnLoss = Enum.Parse<LossPolicy>(onLoss),
            Jobs = new JobCatalogue
            {
                ["long"] = new JobOptions { Cron = "0/4 * * * * ?", Batches = 12, BatchSeconds = 0.3, TimeoutSeconds = 600 },
            },
        });
        var (begun, done) = await FreezeInTheMiddleAsync(cluster);
        var victim = cluster.Node(begun.Node);
        Assert.NotEqual(begun.Node, done.Node);
        Assert.True(done.Token > begun.Token);
        victim.Resume();

        var rejected = await cluster.EventuallyAsync("the late write is rejected", () => Task.FromResult(
            cluster.Results.Refusals().FirstOrDefault(rejection =>
                rejection.Token == begun.Token && (onLoss == "Stop" || rejection.What == "completed"))));
        Assert.True(rejected.NewestToken > rejected.Token);
        var after = cluster.Results.Runs().Single(run => (run.Job, run.Tick) == (begun.Job, begun.Tick));
        Assert.Equal(done, after);
        Assert.Single(cluster.Results.Attempts(), attempt =>
            (attempt.Job, attempt.Tick, attempt.Outcome) == (begun.Job, begun.Tick, "completed"));
    }

    /// <summary>Freezes a worker during a run until another worker has completed the run.</summary>
    private static async Task<(RunRow Begun, RunRow Done)> FreezeInTheMiddleAsync(SchedulerCluster cluster)
    {
        while (true)
        {
            var begun = await cluster.RunAsync("a run is in the middle", static run => run is { State: "running", Done: > 0 });
            var victim = cluster.Node(begun.Node);
            victim.Freeze();
            // A worker that is frozen in a transaction keeps SQLite locked, which is not what this test is about.
            if (cluster.Results.CanBeWritten())
            {
                var done = await cluster.RunAsync(
                    "the run is done", run => run is { State: "completed" } && (run.Job, run.Tick) == (begun.Job, begun.Tick));
                // The frozen worker may have completed the run just before.
                if (done.Token != begun.Token)
                    return (begun, done);
            }
            victim.Resume();
        }
    }
}
