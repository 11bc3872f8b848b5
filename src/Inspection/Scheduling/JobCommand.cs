using Coordination.Client;
using Coordination.Client.Hosting;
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
    private const int MaxQuietFill = 100;
    private const int MaxCountedTicks = 100_000;

    public static string[] Actions { get; } =
        ["pause", "resume", "run", "rerun", "rerun-dependents", "force", "mark", "fill", "cancel"];

    /// <summary>The zone of times with the suffix <c>local</c>; null if the user's zone is unknown.</summary>
    public TimeZoneInfo? LocalZone { get; init; }

    /// <summary>The subtree in which to search for dependent jobs.</summary>
    public string SearchRoot { get; init; } = "/";

    /// <summary>Called before a fill of many ticks. It throws to prevent the fill.</summary>
    public Func<LargeFill, Task>? ConfirmFill { get; init; }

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
        ExpectZone(Tick, LocalZone);
        // A day is that of the job's zone.
        foreach (string limit in ((string[])[From, To]).Where(static text => !JobDates.IsDay(text)))
            ExpectZone(limit, LocalZone);
        if (HasRange)
            _ = Times;
        else if (takesTick && (Tick != "" || Action != "cancel"))
            _ = TickTime;
    }

    /// <exception cref="FormatException">The range ends before it begins.</exception>
    /// <exception cref="InvalidDataException">The znode is not a job.</exception>
    /// <exception cref="InvalidOperationException">The command is not possible.</exception>
    public async Task<JobCommandResult> SendAsync(ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        var job = new DistributedJobController(client, path) { ReadSchedule = ReadSchedule, IsForPerson = true };
        if (HasRange)
            return await SendRangeAsync(job, cancellationToken);
        DateTimeOffset? tick = Tick == "" ? null : TickTime;
        switch (Action)
        {
            case "run":
                var now = await job.RunNowAsync(cancellationToken);
                var failed = await PermittedReads.OrAsync(null, () => FindFailedTickAsync(job, cancellationToken));
                return new([(path, now, now)]) { FailedTick = failed };
            case "rerun":
                await job.RunAgainAsync(tick!.Value, cancellationToken);
                return new([(path, tick.Value, tick.Value)]);
            case "force":
                await job.RunWithoutDependenciesAsync(tick!.Value, cancellationToken);
                return new([(path, tick.Value, tick.Value)]);
            case "rerun-dependents":
                return new(await job.RunAgainWithDependentsAsync(tick!.Value, SearchRoot, cancellationToken));
            case "mark":
                return new([]) { Marked = await job.MarkAsync(tick!.Value, null, cancellationToken) };
            case "cancel":
                await job.CancelAsync(tick, cancellationToken);
                return new([]);
            default:
                // A server that lags behind could show the state from before the last command.
                await client.SyncAsync(path, cancellationToken);
                return await SetPauseAsync(job, Action == "pause", cancellationToken);
        }
    }

    /// <exception cref="FormatException">The text is not a time.</exception>
    public static DateTimeOffset TimeOf(string name, string text, TimeZoneInfo? localZone) =>
        MomentText.TryParse(text, DateTimeOffset.UtcNow, out var moment, localZone) && moment.Time is { } time
            ? time
            : throw new FormatException(
                $"{name} needs a time such as 2026-01-31T03:00:00Z{(text.Length > 0 ? $", not '{text}'" : "")}");

    /// <exception cref="FormatException">The text is a time without a zone, and the user's zone is not UTC.</exception>
    public static void ExpectZone(string text, TimeZoneInfo? localZone)
    {
        if (localZone is not null && MomentText.FindMissingZone(text, localZone) is { } problem)
            throw new FormatException(problem);
    }

    private static JobSchedule? ReadSchedule(string description) => CronSchedule.Parse("@every 1s").Read(description);

    private static async Task<JobCommandResult> SetPauseAsync(
        DistributedJobController job, bool isPaused, CancellationToken cancellationToken)
    {
        if (await job.GetStatusAsync(cancellationToken) is { Schedule.Length: > 0 } status && status.IsPaused == isPaused)
            return new([]) { Unchanged = $"{job.Path} is {(isPaused ? "paused already" : "not paused")}" };
        await (isPaused ? job.PauseAsync(cancellationToken) : job.ResumeAsync(cancellationToken));
        return new([]);
    }

    private static async Task<DateTimeOffset?> FindFailedTickAsync(DistributedJobController job, CancellationToken token)
    {
        var tick = (await job.GetResultsAsync(token)).LastOrDefault(static result => result.Run == 0)?.Tick;
        var periods = (await job.GetStatusAsync(token)).Periods;
        return periods.Any(period => period.State == TickState.Failed && period.From <= tick && tick < period.Until) ? tick : null;
    }

    private static int CountTicks(DistributedJobStatus job, DateTimeOffset from, DateTimeOffset to)
    {
        if (from < DateTimeOffset.UnixEpoch || ReadSchedule(job.Schedule) is not { } schedule)
            return 0;
        int count = 0;
        var tick = schedule.Next(from - JobSchedule.Precision);
        for (; tick <= to && tick < (job.Next ?? DateTimeOffset.UtcNow) && count < MaxCountedTicks; count++)
            tick = schedule.Next(tick.Value);
        return count;
    }

    private async Task<JobCommandResult> SendRangeAsync(DistributedJobController job, CancellationToken cancellationToken)
    {
        var status = await job.GetStatusAsync(cancellationToken);
        var from = JobDates.DayOf(From, status, LocalZone)?.First ?? Times.From;
        var to = JobDates.DayOf(To, status, LocalZone)?.Last ?? Times.To;
        if (from > to)
            throw new FormatException("the range ends before it begins");
        if (Action == "mark")
        {
            var until = to.Year < 9999 ? to + JobSchedule.Precision : to;
            return new([]) { Marked = await job.MarkAsync(from, until, cancellationToken) };
        }
        if (ConfirmFill is not null && CountTicks(status, from, to) is > MaxQuietFill and var count)
            await ConfirmFill(new LargeFill(from, to, count, IsMinimum: count == MaxCountedTicks));
        return new([(job.Path, from, await job.FillAsync(from, to, cancellationToken))]);
    }
}
