namespace Coordination.Client.Tests.Jobs.Simulation;

/// <summary>Dependent jobs with random options, commands, outages, incomplete configuration, and changes of their schedules and
/// dates obey a simple model.</summary>
public sealed class JobSimulationTests : IAsyncLifetime
{
    private readonly CoordinationClient _unused =
        new(new CoordinationClientOptions { ConnectionString = $"127.0.0.1:{FreePort.Take()}" });

    [Fact]
    public void Jobs_obey_the_model() => Run(200);

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public void Ten_thousand_seeds_obey_the_model() => Run(10_000);

    [Theory]
    [InlineData(Sabotage.GuessSuccess, "too early")]
    [InlineData(Sabotage.IgnoreVersion, "two results")]
    [InlineData(Sabotage.JumpCursor, "lost")]
    [InlineData(Sabotage.HideProblems, "unreported")]
    [InlineData(Sabotage.IgnoreRequests, "starves: a request")]
    [InlineData(Sabotage.IgnoreTurns, "starves: the schedule")]
    [InlineData(Sabotage.ForgetOldDates, "stale: earlier dates")]
    [InlineData(Sabotage.ForgetDueTicks, "starves: a due tick")]
    [InlineData(Sabotage.KeepWaitAfterPause, "stale: a missed tick")]
    [InlineData(Sabotage.KeepWaitWithoutInstance, "stale: a missed tick")]
    [InlineData(Sabotage.IgnoreWaiters, "lost: a waiting tick")]
    [InlineData(Sabotage.MakeRemovalsFinal, "lost: a tick has neither run")]
    [InlineData(Sabotage.MakeRemovalsReversible, "two results: a tick was due twice")]
    public void Model_detects_a_broken_rule(Sabotage sabotage, string rule) => Assert.Contains(Enumerable.Range(1, 500), seed =>
        Record.Exception(new JobSimulation(_unused, seed, sabotage).Run) is BrokenRuleException broken
        && broken.Message.StartsWith(rule, StringComparison.Ordinal));

    [Theory]
    [InlineData(Sabotage.ExtendSuccess, "too early: an instance")]
    [InlineData(Sabotage.KeepSchedule, "withdrawn")]
    [InlineData(Sabotage.ForgetFirstTick, "blocked")]
    public void Deployments_show_a_broken_rule(Sabotage sabotage, string rule) => Assert.Contains(Enumerable.Range(1, 500), seed =>
        Record.Exception(new DeploymentSimulation(_unused, seed, sabotage).Run) is BrokenRuleException broken
        && broken.Message.StartsWith(rule, StringComparison.Ordinal));

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _unused.DisposeAsync();

    private void Run(int count)
    {
        int first = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_TEST_SEED"), out int set) ? set : 1;
        HashSet<string> missing =
        [
            "start", "requested start", "restart", "retry", "release", "crash", "missed", "an earlier tick was running", "pause",
            "run", "rerun", "dependents", "fill", "force", "mark", "cancel", "cancelled by an operator", "Succeeded", "Failed",
            "completion", "rollback", "reservation", "withdrawal", "premature", "continued wait", "ended wait",
            "due before excluded", "incomplete configuration", "deleted entry",
        ];
        foreach (int seed in Enumerable.Range(first, count))
        {
            var simulation = new JobSimulation(_unused, seed, Sabotage.None);
            Check(seed, simulation.Run, simulation.Trace);
            var deployments = new DeploymentSimulation(_unused, seed, Sabotage.None);
            Check(seed, deployments.Run, deployments.Trace);
        }
        Assert.Empty(missing);

        void Check(int seed, Action run, List<(int Minute, string Job, string Event, int? Tick)> trace)
        {
            if (Record.Exception(run) is { } failure)
                Assert.Fail($"COORDINATION_TEST_SEED={seed}: {failure}\n{string.Join('\n', trace)}");
            missing.ExceptWith(trace.Select(static line => line.Event));
        }
    }
}
