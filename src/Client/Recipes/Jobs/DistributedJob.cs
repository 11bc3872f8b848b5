using System.Runtime.ExceptionServices;
using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>A recurring job that any number of processes share. One of them runs each tick, and records its result.</summary>
/// <remarks>Each tick has exactly one result, but its work can run more than once: if the owner dies, stops or loses its session
/// before the result is recorded, another instance starts the tick again. An owner that was suspended or ignores its cancellation
/// token can then still be running. Make the work idempotent by <see cref="JobTick.Time"/>, or check the
/// <see cref="JobTick.FencingToken"/>. The job sends no requests between its ticks.</remarks>
public sealed class DistributedJob
{
    private const string SlotsRoot = "/job-slots";

    private int _hasWarned;
    private volatile bool _isScheduleAccepted;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the job; created if it does not exist. It must have no other use.</param>
    /// <param name="schedule">The schedule.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <exception cref="ArgumentException">The path is invalid, the job depends on itself, or it ends before it starts.</exception>
    public DistributedJob(ICoordinationClient client, string path, JobSchedule schedule, DistributedJobOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(schedule);
        Client = client;
        Path = SchedulingRules.CheckPath(path);
        Options = options ?? new DistributedJobOptions();
        if (Options.StartAt > Options.EndAt)
            throw new ArgumentException($"the job {Path} ends before it starts", nameof(options));
        var time = Options.TimeProvider ?? client.TimeProvider;
        Time = time == TimeProvider.System ? ServerClock.Of(client) : time;
        Unbounded = schedule;
        Dates = new JobDates(Options.StartAt, Options.EndAt);
        Schedule = schedule.Between(Dates.StartAt, Dates.EndAt);
        DependencyPaths = [.. Options.DependsOn.Select(name => PathOf(Path[..Path.LastIndexOf('/')], name)).Distinct()];
        if (DependencyPaths.Contains(Path))
            throw new ArgumentException($"the job {Path} depends on itself", nameof(options));
        SlotsPath = Options.Slots is { } slots ? PathOf(SlotsRoot, slots) : null;
        Policy = JobPolicy.Of(this);
        Log = new SchedulingLog(Options.Logger ?? RecipeLog.Of(client).Logger);
        Znodes = new JobZnodes(client, Path);
        Store = new JobStore(this);
    }

    /// <summary>The znode of the job.</summary>
    public string Path { get; }

    internal ICoordinationClient Client { get; }

    internal JobSchedule Schedule { get; }

    /// <summary>The schedule without the start and end dates.</summary>
    internal JobSchedule Unbounded { get; }

    internal JobDates Dates { get; }

    internal JobPolicy Policy { get; }

    internal DistributedJobOptions Options { get; }

    internal TimeProvider Time { get; }

    internal SchedulingLog Log { get; }

    internal JobZnodes Znodes { get; }

    internal JobStore Store { get; }

    internal IReadOnlyList<string> DependencyPaths { get; }

    internal string? SlotsPath { get; }

    /// <summary>If a trigger of another scheduler fires the job, its name in metrics. Its firings then report the next
    /// tick.</summary>
    internal string? TriggerName { get; init; }

    /// <summary>The limit that the job shares with the others of its host; null for none.</summary>
    internal RunLimit? Limit { get; init; }

    /// <summary>Prevents further starts. Unlike after a stop, a failure of the running work is its result.</summary>
    internal CancellationToken Replaced { get; init; }

    /// <summary>Can delay each claim, so that <see cref="Replaced"/> prevents it; null for no delay.</summary>
    internal Func<CancellationToken, Task>? BeforeClaim { get; set; }

    /// <summary>The hash of the entry in the configuration that defines the job; null if it has none.</summary>
    internal string? EntryVersion { get; init; }

    /// <summary>Whether an attempt needs a slot, or a place within the <see cref="Limit"/>.</summary>
    internal bool IsLimited => SlotsPath is not null || Limit is not null;

    internal string MetricName => TriggerName ?? Path;

    /// <summary>Competes for all ticks until it is cancelled, across lost connections and ended sessions. A new job, or one whose
    /// schedule has changed, starts with the first tick from now.</summary>
    /// <param name="work">The work of one tick. If it returns before its token is cancelled, the tick has succeeded. If it throws,
    /// the attempt has failed. The time limit and an operator cancel the token, and fail the attempt. A lost claim and a stop also
    /// cancel it, and the tick then runs again. See <see cref="JobTick.MarkComplete"/>.</param>
    /// <param name="cancellationToken">Stops this instance. The call waits for the running work, and up to 5 seconds for the
    /// servers.</param>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    /// <exception cref="AccessDeniedException">The client must not use the job's znode.</exception>
    /// <exception cref="InvalidDataException">The znode has data that is not the state of a job.</exception>
    /// <exception cref="FormatException">The job does not have this schedule yet, and its expression needs a dialect.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    public Task RunAsync(Func<JobTick, CancellationToken, Task> work, CancellationToken cancellationToken) =>
        RunAsync(work, CancellationToken.None, cancellationToken);

    /// <summary>Competes for all ticks until it is stopped, and lets running work finish.</summary>
    /// <param name="work">The work of one tick. If it throws after the stop, the tick runs again.</param>
    /// <param name="stoppingToken">Prevents further starts. The call ends when the running work has returned.</param>
    /// <param name="cancellationToken">Prevents further starts, and cancels the running work.</param>
    /// <exception cref="OperationCanceledException">The call was stopped or cancelled.</exception>
    /// <exception cref="AccessDeniedException">The client must not use the job's znode.</exception>
    /// <exception cref="InvalidDataException">The znode has data that is not the state of a job.</exception>
    /// <exception cref="FormatException">The job does not have this schedule yet, and its expression needs a dialect.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    public Task RunAsync(
        Func<JobTick, CancellationToken, Task> work, CancellationToken stoppingToken, CancellationToken cancellationToken) =>
        RunUntilReplacedAsync(work, Replaced, stoppingToken, cancellationToken);

    /// <summary>Competes for all ticks. The first token has the effect of <see cref="Replaced"/>, and must include it.</summary>
    internal async Task RunUntilReplacedAsync(
        Func<JobTick, CancellationToken, Task> work, CancellationToken replaced, CancellationToken stoppingToken,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        BackgroundRequests.Begin();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, cancellationToken, replaced);
        await CheckScheduleAsync(either.Token).ConfigureAwait(false);
        if (Schedule.Next(Time.GetUtcNow()) is null)
            Log.ScheduleHasEnded(Path);
        using var claimer = new TickClaimer(this, request: null);
        using var aborted = new CancellationTokenSource();
        var runs = new List<Task>();
        try
        {
            while (await claimer.ClaimAsync(either.Token).ConfigureAwait(false) is { } tick)
            {
                runs.RemoveAll(static run => run.IsCompletedSuccessfully);
                runs.Add(RunClaimedAsync(tick));
                if (Options.Overlap != OverlapPolicy.Allow)
                    await runs[^1].ConfigureAwait(false);
                // The work may have observed one of the tokens before the linked one is cancelled.
                cancellationToken.ThrowIfCancellationRequested();
                stoppingToken.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(runs).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            stoppingToken.ThrowIfCancellationRequested();
            claimer.HandOver();
            throw;
        }
        finally
        {
            await aborted.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(runs).ConfigureAwait(false);
        }

        async Task RunClaimedAsync(JobTick tick)
        {
            try
            {
                await new TickRun(this, tick).RunAsync(work, cancellationToken, aborted.Token, stoppingToken).ConfigureAwait(false);
            }
            finally
            {
                Limit?.EndRun();
            }
        }
    }

    /// <summary>Competes for a single tick, for programs in which another scheduler decides when a job is due. While another
    /// instance runs the tick, the call waits, so that it can take over.</summary>
    /// <remarks>The call runs the work at most once, except for <see cref="DistributedJobOptions.Retries"/>. It does not run it
    /// while the job is paused, or if a later tick has started first. Ticks that it passes over are recorded as skipped. If an
    /// owner is lost while no call waits for its tick, the next tick records it as abandoned.
    /// <para>Recording a lost tick delays the call's own work by at least 2 seconds plus <c>TakeoverDelay</c>, unless
    /// <c>Overlap</c> is <c>Allow</c>. The call records an operator's requested runs as skipped.</para>
    /// </remarks>
    /// <param name="time">Selects the last tick of the schedule up to this time, so a late call still finds its tick.</param>
    /// <param name="work">The work, as for <c>RunAsync</c>. The call throws its exceptions.</param>
    /// <param name="cancellationToken">Cancels the wait and the work.</param>
    /// <returns>Whether this call has run the work.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The schedule has no tick up to the time.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled, or the claim was lost.</exception>
    /// <exception cref="AccessDeniedException">The client must not use the job's znode.</exception>
    /// <exception cref="InvalidDataException">The znode has data that is not the state of a job.</exception>
    /// <exception cref="FormatException">The job does not have this schedule yet, and its expression needs a dialect.</exception>
    public async Task<bool> RunTickAsync(
        DateTimeOffset time, Func<JobTick, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        var tick = Unbounded.Latest(time)
            ?? throw new ArgumentOutOfRangeException(nameof(time), time, $"the schedule '{Schedule}' has no tick up to this time");
        return !(tick < Options.StartAt || tick > Options.EndAt)
            && await RunRequestAsync(new TickRequest(tick), work, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Runs the work once in addition to the ticks, for a manual start in another scheduler. The run waits for its turn by
    /// the options, and has a result.</summary>
    /// <param name="work">The work, as for <c>RunAsync</c>. The call throws its exceptions.</param>
    /// <param name="cancellationToken">Cancels the wait and the work.</param>
    /// <exception cref="OperationCanceledException">The call or the run was cancelled, or the claim was lost.</exception>
    /// <exception cref="AccessDeniedException">The client must not use the job's znode.</exception>
    /// <exception cref="InvalidDataException">The znode has data that is not the state of a job.</exception>
    /// <exception cref="FormatException">The job does not have this schedule yet, and its expression needs a dialect.</exception>
    public async Task RunNowAsync(Func<JobTick, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        var request = new TickRequest(JobSchedule.Truncate(Time.GetUtcNow())) { IsExtra = true };
        if (!await RunRequestAsync(request, work, cancellationToken).ConfigureAwait(false))
            throw new OperationCanceledException(JobControl.CancelledMessage);
    }

    /// <summary>Reads the kept results in the order of their ticks.</summary>
    public Task<IReadOnlyList<JobResult>> GetResultsAsync(CancellationToken cancellationToken = default) =>
        Znodes.ReadResultsAsync(cancellationToken);

    /// <returns>Whether this call has run the work.</returns>
    internal async Task<bool> RunRequestAsync(
        TickRequest request, Func<JobTick, CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        BackgroundRequests.Begin();
        await CheckScheduleAsync(cancellationToken).ConfigureAwait(false);
        using var claimer = new TickClaimer(this, request);
        TickRun? run = null;
        Exception? failure = null;
        while (run is not { IsRetried: false } && await claimer.ClaimAsync(cancellationToken).ConfigureAwait(false) is { } tick)
        {
            run = new TickRun(this, tick);
            failure = await run.RunAsync(work, cancellationToken).ConfigureAwait(false);
        }
        if (run is null)
            return false;
        await claimer.AbandonLostAsync(cancellationToken).ConfigureAwait(false);
        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
        return true;
    }

    /// <summary>Compares the clock with the server's. A clock that the application has supplied is never corrected.</summary>
    /// <returns>Whether <see cref="Time"/> is that of the server.</returns>
    internal async Task<bool> IsClockAheadAsync(CancellationToken cancellationToken) =>
        Time is ServerClock clock && await clock.IsAheadAsync(this, cancellationToken).ConfigureAwait(false);

    /// <summary>Why the job must not get this schedule; null if it may. A job keeps an ambiguous schedule that it has stored,
    /// because its users rely on those ticks.</summary>
    internal string? FindScheduleError(JobState? stored)
    {
        bool isStored = stored is not null
            && (stored.Schedule == Schedule.ToString() || JobRemoval.IsUndoneBy(this, stored, Time.GetUtcNow()));
        return Unbounded.NeedsDialect && !isStored ? Schedule.Warning : null;
    }

    /// <inheritdoc cref="FindScheduleError"/>
    internal async Task<string?> FindScheduleErrorAsync(CancellationToken cancellationToken)
    {
        if (_isScheduleAccepted || !Unbounded.NeedsDialect)
            return null;
        var znode = await Attempts.PersistAsync(Client, ReadAsync, cancellationToken).ConfigureAwait(false);
        string? error = FindScheduleError(JobState.TryParse(znode.GetValueOrDefault().Data.Span));
        _isScheduleAccepted = error is null;
        return error;

        Task<Znode?> ReadAsync() => OptionalRead.DataAsync(Client, Path, cancellationToken).AsTask();
    }

    private async Task CheckScheduleAsync(CancellationToken cancellationToken)
    {
        if (await FindScheduleErrorAsync(cancellationToken).ConfigureAwait(false) is { } error)
            throw new FormatException(error);
        if (Schedule.Warning is { } warning && Interlocked.Exchange(ref _hasWarned, 1) == 0)
            Log.ScheduleIsAmbiguous(Path, warning);
    }

    private static string PathOf(string parent, string name) => name[0] == '/' ? name : $"{parent}/{name}";
}
