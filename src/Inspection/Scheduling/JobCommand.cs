using Coordination.Client.Recipes;
using Coordination.Inspection.Times;

namespace Coordination.Inspection.Scheduling;

/// <summary>What an operator asks of a job in the tool, the console or the API.</summary>
/// <param name="Action">One of <see cref="Actions"/>.</param>
/// <param name="Tick">The tick of the command; empty for none.</param>
/// <param name="From">The beginning of the range to fill or to mark; empty for none.</param>
/// <param name="To">Its end.</param>
internal sealed record JobCommand(string Action, string Tick = "", string From = "", string To = "")
{
    public static string[] Actions { get; } =
        ["pause", "resume", "run", "rerun", "rerun-dependents", "force", "mark", "fill", "cancel"];

    /// <summary>The zone of times with the suffix <c>local</c>; null if the user's zone is unknown.</summary>
    public TimeZoneInfo? LocalZone { get; init; }

    /// <summary>The subtree in which to search for dependent jobs.</summary>
    public string SearchRoot { get; init; } = "/";

    /// <summary>Called with the job and the range before a fill. It throws to prevent the fill.</summary>
    public Func<DistributedJobStatus, DateTimeOffset, DateTimeOffset, Task>? BeforeFill { get; init; }

    /// <summary>Called with the time that a mark has covered.</summary>
    public Action<JobPeriod>? AfterMark { get; init; }

    private bool HasRange => Action == "fill" || (Action == "mark" && From + To != "");

    private DateTimeOffset TickTime => TimeOf("the tick", Tick, LocalZone);

    private (DateTimeOffset From, DateTimeOffset To) Times =>
        (TimeOf("the beginning", From, LocalZone), TimeOf("the end", To, LocalZone));

    /// <summary>Checks what needs no server.</summary>
    /// <exception cref="FormatException">The action or a time is invalid.</exception>
    public void Check()
    {
        if (!Actions.Contains(Action))
            throw new FormatException($"the action must be one of {string.Join(", ", Actions)}");
        bool takesTick = !HasRange && Action is not ("pause" or "resume" or "run");
        if ((Tick != "" && !takesTick) || (From + To != "" && !HasRange))
            throw new FormatException($"{Action} does not take this time");
        if (HasRange)
            _ = Times;
        else if (takesTick && (Tick != "" || Action != "cancel"))
            _ = TickTime;
    }

    /// <returns>The requested runs, beginning with those of the job itself.</returns>
    /// <exception cref="FormatException">The range ends before it begins.</exception>
    public async Task<IReadOnlyList<(string Path, DateTimeOffset First, DateTimeOffset Last)>> SendAsync(
        DistributedJobController job, CancellationToken cancellationToken)
    {
        if (HasRange)
            return await SendRangeAsync(job, cancellationToken);
        DateTimeOffset? tick = Tick == "" ? null : TickTime;
        switch (Action)
        {
            case "run":
                var now = await job.RunNowAsync(cancellationToken);
                return [(job.Path, now, now)];
            case "rerun":
                await job.RunAgainAsync(tick!.Value, cancellationToken);
                return [(job.Path, tick.Value, tick.Value)];
            case "force":
                await job.RunWithoutDependenciesAsync(tick!.Value, cancellationToken);
                return [(job.Path, tick.Value, tick.Value)];
            case "rerun-dependents":
                return await job.RunAgainWithDependentsAsync(tick!.Value, SearchRoot, cancellationToken);
            default:
                await (Action switch
                {
                    "pause" => job.PauseAsync(cancellationToken),
                    "resume" => job.ResumeAsync(cancellationToken),
                    "mark" => MarkAsync(job, tick!.Value, null, cancellationToken),
                    _ => job.CancelAsync(tick, cancellationToken),
                });
                return [];
        }
    }

    /// <exception cref="FormatException">The text is not a time.</exception>
    public static DateTimeOffset TimeOf(string name, string text, TimeZoneInfo? localZone) =>
        MomentText.TryParse(text, DateTimeOffset.UtcNow, out var moment, localZone) && moment.Time is { } time
            ? time
            : throw new FormatException(
                $"{name} needs a time such as 2026-01-31T03:00:00Z{(text.Length > 0 ? $", not '{text}'" : "")}");

    private async Task MarkAsync(
        DistributedJobController job, DateTimeOffset from, DateTimeOffset? until, CancellationToken cancellationToken)
    {
        var marked = await job.MarkAsync(from, until, cancellationToken);
        AfterMark?.Invoke(marked);
    }

    private async Task<IReadOnlyList<(string, DateTimeOffset, DateTimeOffset)>> SendRangeAsync(
        DistributedJobController job, CancellationToken cancellationToken)
    {
        var status = await job.GetStatusAsync(cancellationToken);
        var from = JobDates.DayOf(From, status, LocalZone)?.First ?? Times.From;
        var to = JobDates.DayOf(To, status, LocalZone)?.Last ?? Times.To;
        if (from > to)
            throw new FormatException("the range ends before it begins");
        if (Action == "mark")
        {
            await MarkAsync(job, from, to.Year < 9999 ? to + JobSchedule.Precision : to, cancellationToken);
            return [];
        }
        if (BeforeFill is not null)
            await BeforeFill(status, from, to);
        return [(job.Path, from, await job.FillAsync(from, to, cancellationToken))];
    }
}
