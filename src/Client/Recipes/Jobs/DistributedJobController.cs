using System.Text;
using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>Operates a <see cref="DistributedJob"/> from any process. The instances of the job carry out the commands.</summary>
/// <remarks>A command needs the permissions read, write, create and delete on the job's znode. Each call fails with a
/// <see cref="NoNodeException"/> if the job does not exist, with an <see cref="InvalidDataException"/> if the znode is not a job,
/// and with an <see cref="InvalidOperationException"/> that says why a command is not possible. After a
/// <see cref="ConnectionLossException"/>, the command may have been recorded.</remarks>
public sealed class DistributedJobController
{
    // A job that catches up changes all the time, so a command may need many tries.
    private const int MaxConflicts = 200;
    private const int MaxDelayStep = 4;

    private readonly ICoordinationClient _client;
    private readonly string _path;
    private readonly JobZnodes _znodes;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the job.</param>
    public DistributedJobController(ICoordinationClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        (_client, _path) = (client, SchedulingRules.CheckPath(path));
        _znodes = new JobZnodes(client, _path);
    }

    private DateTimeOffset Now => JobSchedule.Truncate(_client.TimeProvider.GetUtcNow());

    /// <summary>Reads what the job is doing.</summary>
    public Task<DistributedJobStatus> GetStatusAsync(CancellationToken cancellationToken = default) => UseAsync(
        job =>
            Task.FromResult(new DistributedJobStatus(_path, job.State!, job.Control, claim => job.Children!.Contains(claim), Now)),
        cancellationToken);

    /// <summary>Reads the kept results in the order of their ticks.</summary>
    public Task<IReadOnlyList<JobResult>> GetResultsAsync(CancellationToken cancellationToken = default) =>
        UseAsync(_ => _znodes.ReadResultsAsync(cancellationToken), cancellationToken);

    /// <summary>Prevents the start of further ticks of the schedule. Started ticks and requested runs continue.</summary>
    public Task PauseAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync("pause", "", static job => job.Control with { IsPaused = true }, cancellationToken);

    /// <summary>Ends a pause. Its ticks run or are skipped like other late ones.</summary>
    public Task ResumeAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync("resume", "", static job => job.Control with { IsPaused = false }, cancellationToken);

    /// <summary>Requests a run whose tick is the current time.</summary>
    /// <returns>That tick.</returns>
    public async Task<DateTimeOffset> RunNowAsync(CancellationToken cancellationToken = default)
    {
        var now = Now;
        await ChangeAsync("run", Invariant($"{now:O}"), job => Add(job, new RunRequest(now, now, false)), cancellationToken)
            .ConfigureAwait(false);
        return now;
    }

    /// <summary>Requests another run of a tick that has a result. A whole second stands for the only such tick in it.</summary>
    public async Task RunAgainAsync(DateTimeOffset tick, CancellationToken cancellationToken = default)
    {
        var results = await GetResultsAsync(cancellationToken).ConfigureAwait(false);
        tick = Resolve(tick, results.Select(static result => result.Tick));
        if (!results.Any(result => result.Tick == tick || result.FirstTick == tick))
            throw new InvalidOperationException(Invariant($"{_path} has no result for {tick:u}; fill a range to run older ticks"));
        await ChangeAsync("rerun", Invariant($"{tick:O}"), job => Add(job, new RunRequest(tick, tick, false)), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Requests a run of each tick in a past range, in order, whether it has run before or not.</summary>
    /// <param name="from">The earliest time.</param>
    /// <param name="to">The latest time.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The end of the requested range. It is earlier than <paramref name="to"/> if the schedule has not reached that
    /// time: later ticks start when they are due.</returns>
    public async Task<DateTimeOffset> FillAsync(
        DateTimeOffset from, DateTimeOffset to, CancellationToken cancellationToken = default)
    {
        if (from > to || from < DateTimeOffset.UnixEpoch)
            throw new InvalidOperationException(from > to ? "the range ends before it begins" : "the range begins before 1970");
        var (first, last) = (JobSchedule.Truncate(from), to);
        await ChangeAsync("fill", Invariant($"{from:O} {to:O}"), Fill, cancellationToken).ConfigureAwait(false);
        return last;

        JobControl Fill(JobSnapshot job)
        {
            last = JobSchedule.Truncate(to < job.State!.Cursor ? to : job.State.Cursor);
            return first <= last ? Add(job, new RunRequest(first, last, true)) : throw new InvalidOperationException(
                Invariant($"{_path} has reached only {last:u}; later ticks start when they are due and the job is not paused"));
        }
    }

    /// <summary>Cancels runs. One that has started fails without a retry, when its work has observed its token. A tick that waits
    /// is skipped, and a request is withdrawn.</summary>
    /// <param name="tick">The tick; null for all runs. The other ticks of a requested range remain.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task CancelAsync(DateTimeOffset? tick = null, CancellationToken cancellationToken = default) =>
        ChangeAsync("cancel", Invariant($"{tick:O}"), job => Cancel(job.State!, job.Control, tick), cancellationToken);

    // Logs and pages show ticks without their milliseconds, which a requested run has.
    private DateTimeOffset Resolve(DateTimeOffset given, IEnumerable<DateTimeOffset> ticks)
    {
        given = JobSchedule.Truncate(given);
        var near = ticks.Where(tick => given <= tick && tick - given < TimeSpan.FromSeconds(1)).Distinct().ToList();
        return given.Millisecond != 0 || near.Count == 0 || near.Contains(given) ? given
            : near is [var only] ? only
            : throw new InvalidOperationException(Invariant($"{_path} has {near.Count} ticks at {given:u}; give the milliseconds"));
    }

    private JobControl Add(JobSnapshot job, RunRequest request) =>
        job.Control.Requests.Contains(request) ? job.Control
        : job.Control.Requests.Count < JobControl.MaxEntries ? job.Control with { Requests = [.. job.Control.Requests, request] }
        : throw new InvalidOperationException(
            Invariant($"{_path} has {JobControl.MaxEntries} requests that have not started; cancel them, or start an instance"));

    private JobControl Cancel(JobState state, JobControl control, DateTimeOffset? tick)
    {
        control = control.For(state);
        if (tick is { } given)
        {
            tick = Resolve(given, state.Running.Select(static entry => entry.Tick)
                .Concat(control.Waits.Select(static wait => wait.Tick))
                .Concat(control.Requests.Select(static request => request.First)));
        }
        var running = state.Running.Where(entry => Matches(entry.Tick)).ToList();
        var withdrawn = control.Requests.Where(request => tick is null || request.Contains(tick.Value)).ToList();
        var waits = control.Waits.Where(wait => Matches(wait.Tick)).ToList();
        if (running.Count + withdrawn.Count + waits.Count == 0)
            throw new InvalidOperationException($"{_path} has no run to cancel" + (tick is null ? "" : Invariant($" at {tick:u}")));
        foreach (var entry in running)
            control = control.With(control.RunOf(entry.Tick) with { IsCancelled = true });
        foreach (var wait in waits)
        {
            control = withdrawn.Exists(request => request.Contains(wait.Tick))
                ? control.WithoutWait(wait.Tick) : control.With(wait with { IsCancelled = true });
        }
        List<RunRequest> remaining = tick is { } only ? [.. control.Requests.SelectMany(request => request.Without(only))] : [];
        return remaining.Count <= JobControl.MaxEntries ? control with { Requests = [.. remaining.Distinct()] }
            : throw new InvalidOperationException(Invariant($"{_path} has too many requests to divide a range; cancel all"));

        bool Matches(DateTimeOffset time) => tick is null || time == tick;
    }

    // The znode of the command exists only inside the transaction. It names the command in the audit log and in the history.
    private Task<IReadOnlyList<TransactionResult>> ChangeAsync(
        string command, string arguments, Func<JobSnapshot, JobControl> change, CancellationToken cancellationToken) => UseAsync(
        job => _znodes.BeginChange(job, job.Znode.Data, change(job).For(job.State!))
            .Create($"{_path}/command-{command}", Encoding.UTF8.GetBytes(arguments)).Delete($"{_path}/command-{command}")
            .CommitAsync(cancellationToken).AsTask(),
        cancellationToken);

    private async Task<T> UseAsync<T>(Func<JobSnapshot, Task<T>> use, CancellationToken cancellationToken)
    {
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            await Retry.DelayAsync(_client, Math.Min(conflicts, MaxDelayStep), cancellationToken).ConfigureAwait(false);
            try
            {
                if (await _znodes.ReadAsync(null, cancellationToken).ConfigureAwait(false) is not { } job)
                    continue;
                return job.State is null ? throw new InvalidDataException() : await use(job).ConfigureAwait(false);
            }
            catch (InvalidDataException exception) when (!exception.Message.Contains(_znodes.ControlPath, StringComparison.Ordinal))
            {
                throw new InvalidDataException($"{_path} is not a job");
            }
            catch (TransactionFailedException failure)
            {
                if (failure.Reason is not BadVersionException)
                    throw failure.Reason;
            }
        }
        throw new InvalidOperationException($"{_path} has changed during each of {MaxConflicts} tries; try again");
    }
}
