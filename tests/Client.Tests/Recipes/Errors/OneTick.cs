using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>A schedule whose only tick is overdue, so that no caller waits for the clock.</summary>
internal sealed class OneTick : JobSchedule
{
    private static readonly DateTimeOffset _time = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

    /// <summary>Creates the znode of a job that has not run the tick.</summary>
    public static async Task PrepareAsync(Trial trial) => await trial.Observer.CreateJsonAsync(
        trial.Path, JobState.StartingAfter(_time.AddSeconds(-1)) with { Schedule = new OneTick().ToString(), Next = _time },
        SchedulingJson.Default.JobState);

    public override DateTimeOffset? GetNextTick(DateTimeOffset after) => after < _time ? _time : null;

    public override string ToString() => "once";
}
