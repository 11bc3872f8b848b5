using System.Collections.Concurrent;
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

    // By default, servers close the connection after a request of 1 MB.
    private const int MaxBytes = 900_000;

    private readonly ICoordinationClient _client;
    private readonly string _path;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the job.</param>
    public DistributedJobController(ICoordinationClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        (_client, _path) = (client, SchedulingRules.CheckPath(path));
    }

    /// <summary>Reads the description of a schedule. This assembly knows only intervals.</summary>
    internal Func<string, JobSchedule?> ReadSchedule { get; init; } = JobSchedule.Every(JobSchedule.Precision).Read;

    /// <summary>Whether a rerun of a requested tick and a fill without a tick are rejected, so that a person learns of them. A
    /// program can repeat a rerun after a lost connection, and can fill ranges without knowing the ticks.</summary>
    internal bool IsForPerson { get; init; }

    internal string Path => _path;

    private DateTimeOffset Now => JobSchedule.Truncate(_client.TimeProvider.GetUtcNow());

    /// <summary>Reads what the job is doing.</summary>
    public async Task<DistributedJobStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        JobEvaluator.StatusOf(_path, await ReadWithProblemsAsync(_path, cancellationToken).ConfigureAwait(false), Now);

    /// <summary>Reads the kept results and the latest failures, in the order of their ticks.</summary>
    public async Task<IReadOnlyList<JobResult>> GetResultsAsync(CancellationToken cancellationToken = default)
    {
        await ReadWithProblemsAsync(_path, cancellationToken).ConfigureAwait(false);
        return await new JobZnodes(_client, _path).ReadResultsAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Prevents the start of further ticks of the schedule. Started ticks and requested runs continue.</summary>
    public Task PauseAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync("pause", "", static job => job.Pause(true), cancellationToken);

    /// <summary>Ends a pause. Its ticks run or are skipped like other late ones.</summary>
    public Task ResumeAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync("resume", "", static job => job.Pause(false), cancellationToken);

    /// <summary>Requests a run whose tick is the current time.</summary>
    /// <returns>That tick.</returns>
    public async Task<DateTimeOffset> RunNowAsync(CancellationToken cancellationToken = default)
    {
        var now = Now;
        await ChangeAsync("run", Invariant($"{now:O}"), job => job.Request(new RunRequest(now, now, false)), cancellationToken)
            .ConfigureAwait(false);
        return now;
    }

    /// <summary>Requests another run of a tick that has ended, and is not running again. A whole second stands for the only such
    /// tick in it.</summary>
    public Task RunAgainAsync(DateTimeOffset tick, CancellationToken cancellationToken = default) => ChangeWithResultsAsync(
        "rerun", Invariant($"{tick:O}"), [_path], jobs => [jobs[0].Request(jobs[0].RerunOf(tick, IsForPerson))], cancellationToken);

    /// <summary>Requests another run of a tick, and of all past ticks that depend on it, directly or not. One transaction changes
    /// all jobs, so the client needs the permissions for each.</summary>
    /// <remarks>The transaction can have up to 900 kB. The client may have another root than the jobs. If a job's record does not
    /// name its root, the command assumes the nearest ancestor below which the dependency exists.</remarks>
    /// <param name="tick">The tick.</param>
    /// <param name="searchRoot">The subtree to search for dependent jobs, with at most a million znodes. Jobs that the client may
    /// not read are not found.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The requested ranges, beginning with that of this job.</returns>
    public async Task<IReadOnlyList<(string Path, DateTimeOffset First, DateTimeOffset Last)>> RunAgainWithDependentsAsync(
        DateTimeOffset tick, string searchRoot = "/", CancellationToken cancellationToken = default)
    {
        var (paths, dependents) =
            await DependentSearch.FindAsync(_client, _path, searchRoot, cancellationToken).ConfigureAwait(false);
        Dictionary<string, List<RunRequest>> requests = [];
        await ChangeWithResultsAsync("rerun-dependents", Invariant($"{_path} {tick:O}"), paths, Plan, cancellationToken)
            .ConfigureAwait(false);
        return [.. paths.SelectMany(path => requests[path].Select(request => (path, request.First, request.Last)))];

        // A job without a request changes, too. That rejects a claim for which an instance has already seen the earlier success.
        IEnumerable<JobChange> Plan(IReadOnlyList<OperatorCommands> jobs)
        {
            requests = new DependentRuns(jobs, dependents, ReadSchedule).Plan(jobs[0].RerunOf(tick, IsForPerson));
            return jobs.Select(job => job.Request(requests[job.Path]));
        }
    }

    /// <summary>Lets a waiting tick start without its dependencies, or requests such a run of a past tick. The overlap policy and
    /// the slots still apply.</summary>
    public Task RunWithoutDependenciesAsync(DateTimeOffset tick, CancellationToken cancellationToken = default) =>
        ChangeWithResultsAsync("force", Invariant($"{tick:O}"), [_path], jobs => [jobs[0].Force(tick)], cancellationToken);

    /// <summary>Records a success without running the work, so that dependent ticks start. It withdraws the requests for that time,
    /// and is rejected while a run in that time has no result.</summary>
    /// <remarks>A range covers the whole periods of its ticks: a day of <c>0 22 * * *</c> lasts from 22:00 to the next 22:00. The
    /// kept results and the record decide where a period begins, and otherwise the current schedule does. The range ends before the
    /// next due tick, which needs its own mark.</remarks>
    /// <param name="tick">A tick that waits or has a kept result, or the beginning of a range.</param>
    /// <param name="until">The first time after the range; null for one tick. Each tick in the range is marked up to its next tick.
    /// Unless the schedule is an interval, the kept results or the periods must show the ticks at both ends.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task MarkSucceededAsync(
        DateTimeOffset tick, DateTimeOffset? until = null, CancellationToken cancellationToken = default) =>
        MarkAsync(tick, until, cancellationToken);

    /// <summary>Requests a run of each tick in a past range, in order, whether it has run before or not.</summary>
    /// <remarks>The fill passes over ticks that must wait, and stays within <c>StartAt</c> and <c>EndAt</c>.</remarks>
    /// <param name="from">The earliest time.</param>
    /// <param name="to">The latest time.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The end of the requested range. It is earlier than <paramref name="to"/> if the schedule has not reached that
    /// time: later ticks start when they are due.</returns>
    public async Task<DateTimeOffset> FillAsync(
        DateTimeOffset from, DateTimeOffset to, CancellationToken cancellationToken = default)
    {
        if (from > to)
            throw new InvalidOperationException("the range ends before it begins");
        var last = to;
        await ChangeAsync("fill", Invariant($"{from:O} {to:O}"), Fill, cancellationToken).ConfigureAwait(false);
        return last;

        JobChange Fill(OperatorCommands job)
        {
            var range = job.RangeOf(from, to, IsForPerson ? ReadSchedule(job.Job.State!.Schedule) : null);
            last = range.Last;
            return job.Request(range);
        }
    }

    /// <summary>Cancels runs. One that has started fails without a retry, when its work has observed its token. A tick that waits
    /// is skipped, and a request is withdrawn.</summary>
    /// <param name="tick">The tick; null for all runs. The other ticks of a requested range remain.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task CancelAsync(DateTimeOffset? tick = null, CancellationToken cancellationToken = default) => ChangeAsync(
        "cancel", Invariant($"{tick:O}"), job => JobRemoval.EndCancelled(job.Job, job.Cancel(tick), Now), cancellationToken);

    /// <returns>The marked time.</returns>
    internal async Task<JobPeriod> MarkAsync(DateTimeOffset tick, DateTimeOffset? until, CancellationToken cancellationToken)
    {
        DateTimeOffset? end = until is { } given ? JobSchedule.Truncate(given) : null;
        JobChange? change = null;
        await ChangeWithResultsAsync("mark", Invariant($"{tick:O} {end:O}"), [_path], Mark, cancellationToken)
            .ConfigureAwait(false);
        var mark = change!.Results[^1];
        return new JobPeriod(mark.Tick, mark.NextTick!.Value, TickState.Succeeded);

        IEnumerable<JobChange> Mark(IReadOnlyList<OperatorCommands> jobs)
        {
            change = jobs[0].Mark(tick, end, ReadSchedule(jobs[0].Job.State!.Schedule), Now);
            return [change];
        }
    }

    private static InvalidDataException NoJob(string path) => new($"{path} is not a job");

    private static InvalidOperationException KeepsChanging(string path) =>
        new($"{path} has changed during each of {MaxConflicts} tries; try again");

    private Task ChangeAsync(
        string command, string arguments, Func<OperatorCommands, JobChange> change, CancellationToken cancellationToken) =>
        CommitAsync(command, arguments, [_path], jobs => [change(jobs[0])], null, cancellationToken);

    private Task ChangeWithResultsAsync(
        string command, string arguments, List<string> paths, Func<IReadOnlyList<OperatorCommands>, IEnumerable<JobChange>> change,
        CancellationToken cancellationToken) => CommitAsync(command, arguments, paths, change, [], cancellationToken);

    // Results never change, so each try reads only those that are not known. Without a dictionary, it reads none.
    private async Task CommitAsync(
        string command, string arguments, List<string> paths, Func<IReadOnlyList<OperatorCommands>, IEnumerable<JobChange>> change,
        ConcurrentDictionary<(string, ResultName), JobResult?>? known, CancellationToken cancellationToken)
    {
        CreateOptions[]? acls = null;
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            await Retry.DelayAsync(_client, Math.Min(conflicts, MaxDelayStep), cancellationToken).ConfigureAwait(false);
            var jobs = await Task.WhenAll(paths.Select(path => ReadAsync(path, known, cancellationToken))).ConfigureAwait(false);
            acls ??= await Task.WhenAll(paths.Select(path => DerivedAcl.ForCommandAsync(_client, path, cancellationToken)))
                .ConfigureAwait(false);
            var transaction = _client.BeginTransaction();
            foreach (var (job, changed, readOnly) in jobs.Zip(change(jobs), acls))
            {
                new JobZnodes(_client, job.Path).Write(transaction, job.Job, changed, readOnly);
                // This znode exists only inside the transaction. It names the command in the audit log and in the history.
                string marker = $"{job.Path}/command-{command}";
                transaction.Create(marker, Encoding.UTF8.GetBytes(arguments)).Delete(marker);
            }
            if (transaction.Operations.Sum(static operation => operation.Data.Length + operation.Path.Length) > MaxBytes)
                throw new InvalidOperationException(Invariant($"{jobs.Length} jobs exceed one transaction; fill each job"));
            try
            {
                await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (TransactionFailedException failure)
            {
                if (failure.Reason is not BadVersionException)
                    throw failure.Reason;
            }
        }
        throw KeepsChanging(_path);
    }

    private async Task<OperatorCommands> ReadAsync(
        string path, ConcurrentDictionary<(string, ResultName), JobResult?>? known, CancellationToken cancellationToken)
    {
        var job = await ReadAsync(path, cancellationToken).ConfigureAwait(false);
        if (job.State is null)
            job = await ReadWithProblemsAsync(path, cancellationToken).ConfigureAwait(false);
        if (job.State is null)
            throw new InvalidOperationException($"{path} has never had a valid entry; correct {job.Problems[0].Entry} first");
        if (known is null)
            return new OperatorCommands(path, job, []);
        var children = job.Children ?? await OptionalRead.ChildrenAsync(_client, path, cancellationToken).ConfigureAwait(false);
        var names = ResultName.Sort(children);
        var znodes = new JobZnodes(_client, path);
        await Task.WhenAll(names.Where(name => !known.ContainsKey((path, name))).Select(
            async name => known[(path, name)] = await znodes.ReadResultAsync(name, cancellationToken).ConfigureAwait(false)))
            .ConfigureAwait(false);
        return new OperatorCommands(
            path, job with { Children = children }, [.. names.Select(name => known[(path, name)]).OfType<JobResult>()]);
    }

    // An entry that was never valid has only its problems.
    private async Task<JobSnapshot> ReadWithProblemsAsync(string path, CancellationToken cancellationToken)
    {
        var problems = await new JobZnodes(_client, path).ReadProblemsAsync(cancellationToken).ConfigureAwait(false);
        var job = await ReadAsync(path, cancellationToken).ConfigureAwait(false);
        return job.State is null && problems.Count == 0 ? throw NoJob(path) : job with { Problems = problems };
    }

    private async Task<JobSnapshot> ReadAsync(string path, CancellationToken cancellationToken)
    {
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            await Retry.DelayAsync(_client, Math.Min(conflicts, MaxDelayStep), cancellationToken).ConfigureAwait(false);
            try
            {
                if (await new JobZnodes(_client, path).ReadAsync(null, cancellationToken).ConfigureAwait(false) is { } job)
                    return job;
            }
            catch (InvalidDataException exception) when (!exception.Message.Contains($"{path}/", StringComparison.Ordinal))
            {
                throw NoJob(path);
            }
        }
        throw KeepsChanging(path);
    }
}
