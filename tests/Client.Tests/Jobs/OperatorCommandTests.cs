using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Commands in states that need exact times, which the running clock of the other tests cannot give.</summary>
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
        var result = new JobResult { Tick = tick, FirstTick = tick, Outcome = JobOutcome.Succeeded, Attempts = 1, Finished = tick };
        var state = hasNextStarted
            ? new JobState("job", "hourly", next, At("03:00"), [new(next, "claim", "owner", next, 1, 0, TimeSpan.Zero)], result)
            : new JobState("job", "hourly", tick, next, [], result);
        var record = TickRecord.Empty with { Ranges = [new TickRange(tick, At("03:00"), TickState.Succeeded)] };
        var commands = new OperatorCommands("/report", new JobSnapshot(state, default, null, []) { Record = record }, [result]);

        Assert.Equal(next, commands.RerunOf(tick).Until);
        Assert.Equal(next, Assert.Single(commands.Force(tick).Control.Requests).Until);
        Assert.Equal(next, Assert.Single(commands.Mark(tick, null, null, At("02:30")).Results).NextTick);
    }
}
