using Coordination.Client.Recipes;
using Coordination.Inspection.Times;

namespace Coordination.Inspection.Scheduling;

/// <summary>What an operator asks of a job in the tool, the console or the API.</summary>
/// <param name="Action">One of <see cref="Actions"/>.</param>
/// <param name="Tick">The tick to run again or to cancel; empty for none.</param>
/// <param name="From">The beginning of the range to fill; empty for none.</param>
/// <param name="To">Its end.</param>
internal sealed record JobCommand(string Action, string Tick = "", string From = "", string To = "")
{
    public static string[] Actions { get; } = ["pause", "resume", "run", "rerun", "fill", "cancel"];

    /// <summary>The zone of times with the suffix <c>local</c>; null if the user's zone is unknown.</summary>
    public TimeZoneInfo? LocalZone { get; init; }

    /// <summary>Checks the command, and returns its call. That returns the range of the requested runs, if there is one.</summary>
    /// <exception cref="FormatException">The action or a time is invalid.</exception>
    public Func<DistributedJobController, CancellationToken, Task<(DateTimeOffset First, DateTimeOffset Last)?>> Parse()
    {
        if (!Actions.Contains(Action))
            throw new FormatException($"the action must be one of {string.Join(", ", Actions)}");
        if ((Tick != "" && Action is not ("rerun" or "cancel")) || (From + To != "" && Action != "fill"))
            throw new FormatException($"{Action} does not take this time");
        DateTimeOffset? tick = Action == "rerun" || Tick != "" ? TimeOf("the tick", Tick, LocalZone) : null;
        var (from, to) = Action == "fill" ? (TimeOf("the beginning", From, LocalZone), TimeOf("the end", To, LocalZone)) : default;
        if (from > to)
            throw new FormatException("the range ends before it begins");
        return async (job, cancellationToken) =>
        {
            switch (Action)
            {
                case "run":
                    var now = await job.RunNowAsync(cancellationToken);
                    return (now, now);
                case "rerun":
                    await job.RunAgainAsync(tick!.Value, cancellationToken);
                    return (tick.Value, tick.Value);
                case "fill":
                    return (from, await job.FillAsync(from, to, cancellationToken));
                default:
                    await (Action == "pause" ? job.PauseAsync(cancellationToken)
                        : Action == "resume" ? job.ResumeAsync(cancellationToken)
                        : job.CancelAsync(tick, cancellationToken));
                    return null;
            }
        };
    }

    /// <exception cref="FormatException">The text is not a time.</exception>
    public static DateTimeOffset TimeOf(string name, string text, TimeZoneInfo? localZone) =>
        MomentText.TryParse(text, DateTimeOffset.UtcNow, out var moment, localZone) && moment.Time is { } time
            ? time
            : throw new FormatException(
                $"{name} needs a time such as 2026-01-31T03:00:00Z{(text.Length > 0 ? $", not '{text}'" : "")}");
}
