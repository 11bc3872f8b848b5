using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>The time that the command of an operator covers, in given states of a job.</summary>
public sealed class OperatorCommandTests
{
    // A requested run has covered the hour from 02:00, and its success has merged with that of 01:00.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Command_for_one_tick_ends_at_a_next_tick_without_a_result(bool hasNextStarted)
    {
        var tick = At("01:00");
        var next = At("02:00");
        var result = SuccessOf(tick);
        var state = hasNextStarted
            ? new JobState("job", "hourly", next, At("03:00"), [new(next, "claim", "owner", next, 1, 0, TimeSpan.Zero)], result)
            : new JobState("job", "hourly", tick, next, [], result);
        var record = TickRecord.Empty with { Ranges = [new TickRange(tick, At("03:00"), TickState.Succeeded)] };
        var commands = new OperatorCommands("/report", new JobSnapshot(state, default, null, []) { Record = record }, [result]);

        Assert.Equal(next, commands.RerunOf(tick).Until);
        Assert.Equal(next, Assert.Single(commands.Force(tick).Control.Requests).Until);
        Assert.Equal(next, Assert.Single(commands.Mark(tick, null, null, At("02:30")).Results).NextTick);
    }

    [Theory]
    [InlineData("01:00", "01:00")]
    [InlineData("02:00", "04:00")]
    public void Rerun_of_the_last_tick_of_an_ended_job_includes_all_later_dependents(string tick, string lastMail)
    {
        OperatorCommands[] jobs = [Hourly("/extract", 4, At("05:00")), Hourly("/report", 2, null), Hourly("/mail", 4, At("05:00"))];
        var dependents = jobs.Zip(jobs[1..]).ToLookup(static pair => pair.First.Path, static pair => pair.Second.Path);
        var runs = new DependentRuns(jobs, dependents, static _ => JobSchedule.Every(TimeSpan.FromHours(1)));

        var mail = Assert.Single(runs.Plan(jobs[0].RerunOf(At(tick)))["/mail"]);

        Assert.Equal((At(tick), At(lastMail)), (mail.First, mail.Last));
    }

    [Fact]
    public void Rerun_of_a_tick_without_a_result_needs_a_caller_that_reads_the_schedule()
    {
        OperatorCommands[] jobs = [Hourly("/extract", 4, At("05:00")), Hourly("/report", 4, At("05:00"))];
        var dependents = jobs[1..].ToLookup(static _ => "/extract", static job => job.Path);
        var rerun = new RunRequest(At("02:00"), At("02:00"), true);
        var library = new DependentRuns(jobs, dependents, static _ => null);
        Assert.Contains("use 'coordination job rerun", Assert.Throws<InvalidOperationException>(() => library.Plan(rerun)).Message);

        var tool = new DependentRuns(jobs, dependents, static _ => JobSchedule.Every(TimeSpan.FromHours(1)));

        Assert.Equal(At("02:00"), Assert.Single(tool.Plan(rerun)["/report"]).First);
    }

    // One tick has replaced 400 others, each of which has 250 dependents.
    [Fact]
    public void Jobs_with_too_many_dependent_runs_are_filled()
    {
        var (tick, last) = (At("01:00"), At("01:00").AddHours(400));
        var state = new JobState("job", "hourly", last, last.AddHours(1), [], SuccessOf(last));
        var replaced = Enumerable.Range(1, 400).Select(hour => tick.AddHours(hour))
            .Select(from => new TickRange(from, from.AddHours(1), TickState.Skipped, Replacement: new Replacement(tick, from)));
        OperatorCommands[] jobs =
        [
            Job("/extract", [new TickRange(tick, At("02:00"), TickState.Succeeded), .. replaced]),
            .. Enumerable.Range(0, 250).Select(i => Job($"/report{i}", [new TickRange(tick, state.Frontier, TickState.Succeeded)])),
        ];
        var dependents = jobs[1..].ToLookup(static _ => "/extract", static job => job.Path);
        var runs = new DependentRuns(jobs, dependents, static _ => JobSchedule.Every(TimeSpan.FromHours(1)));
        var failure = Assert.Throws<InvalidOperationException>(() => runs.Plan(jobs[0].RerunOf(tick)));
        Assert.EndsWith("too many runs depend on this tick; fill each job", failure.Message);

        var filled = jobs.Select(job => Assert.Single(job.Request(job.RangeOf(tick, last)).Control.Requests));

        Assert.All(filled, request => Assert.Equal((tick, last), (request.First, request.Last)));

        OperatorCommands Job(string path, TickRange[] ranges) =>
            new(path, new JobSnapshot(state, default, null, []) { Record = TickRecord.Empty with { Ranges = ranges } }, []);
    }

    [Fact]
    public void Ticks_of_one_second_are_chosen_by_their_milliseconds()
    {
        JobResult[] results = [SuccessOf(At("01:00:00.100")), SuccessOf(At("01:00:00.200"))];
        var state = new JobState("job", "hourly", results[1].Tick, At("02:00"), [], results[1]);
        var commands = new OperatorCommands("/report", new JobSnapshot(state, default, null, []), results);

        var failure = Assert.Throws<InvalidOperationException>(() => commands.RerunOf(At("01:00")));

        Assert.Contains("give the milliseconds", failure.Message);
        Assert.Equal(results[1].Tick, commands.RerunOf(At("01:00:00.200")).First);
    }

    private static JobResult SuccessOf(DateTimeOffset tick) =>
        new() { Tick = tick, FirstTick = tick, Outcome = JobOutcome.Succeeded, Attempts = 1, Finished = tick };

    private static OperatorCommands Hourly(string path, int ticks, DateTimeOffset? next)
    {
        JobResult[] results = [.. Enumerable.Range(1, ticks).Select(static hour => SuccessOf(At("00:00").AddHours(hour)))];
        var state = new JobState("job", "hourly", results[^1].Tick, next, [], results[^1]);
        var record = TickRecord.Empty with { Ranges = [new TickRange(results[0].Tick, state.Frontier, TickState.Succeeded)] };
        return new OperatorCommands(path, new JobSnapshot(state, default, null, []) { Record = record }, results);
    }
}
