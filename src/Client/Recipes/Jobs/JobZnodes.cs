using System.Globalization;
using System.Text.Json;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The name of a result. Names of one kind have the order in which they are deleted.</summary>
internal readonly record struct ResultName(DateTimeOffset Tick, long Run)
{
    private const string Scheduled = "result-";
    private const string Requested = "run-";
    private const string FailurePrefix = "failure-";
    private const string TickFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    /// <summary>The name of the copy of a failed result, which outlasts the result. Commands and instances of all versions expect
    /// no gaps between the kept results, so they must not take the copy for one.</summary>
    internal string FailureName => FailurePrefix + ToString();

    /// <summary>Whether a name is that of a result, or of the copy of one.</summary>
    internal static bool IsResult(string name) => (TryParse(name) ?? TryParseFailure(name)) is not null;

    internal static ResultName? TryParse(string name)
    {
        long run = 0;
        string? tick = name.StartsWith(Scheduled, StringComparison.Ordinal) ? name[Scheduled.Length..]
            : name.StartsWith(Requested, StringComparison.Ordinal) && name.Split('-', 3) is [_, var number, var rest]
            && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out run) ? rest
            : null;
        return DateTimeOffset.TryParseExact(
            tick, TickFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? new(time, run) : null;
    }

    /// <summary>The results among the children of a job, by their ticks, and then by their runs.</summary>
    internal static List<ResultName> Sort(IEnumerable<string> children) =>
        [.. children.Select(TryParse).OfType<ResultName>().OrderBy(static name => (name.Tick, name.Run))];

    /// <summary>The same for the copies of failed results.</summary>
    internal static List<ResultName> SortFailures(IEnumerable<string> children) =>
        [.. children.Select(TryParseFailure).OfType<ResultName>().OrderBy(static name => (name.Tick, name.Run))];

    public override string ToString() => (Run == 0 ? Scheduled : FormattableString.Invariant($"{Requested}{Run:D10}-"))
        + Tick.UtcDateTime.ToString(TickFormat, CultureInfo.InvariantCulture);

    private static ResultName? TryParseFailure(string name) =>
        name.StartsWith(FailurePrefix, StringComparison.Ordinal) ? TryParse(name[FailurePrefix.Length..]) : null;
}

/// <summary>Reads the znodes of a job: its state, and below it the control, the record, the claims and the results.</summary>
internal sealed class JobZnodes(ICoordinationClient client, string path)
{
    internal const string ControlName = "control";
    internal const string RecordName = "tick-record";
    internal const string OwnerName = "entry-section";

    internal string ControlPath { get; } = $"{path}/{ControlName}";

    internal string RecordPath { get; } = $"{path}/{RecordName}";

    /// <summary>Whether the servers of a session are silos. Apache ZooKeeper has multiRead only from 3.6.</summary>
    internal static bool CanReadAtOnce(ClientSession? session) => session?.Extensions.Has(Extension.CheckHeld) == true;

    /// <summary>Reads the job.</summary>
    /// <param name="watcher">Notified when the job changes, or a running tick loses its owner; null for no watch.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Null if the job has changed between the reads.</returns>
    /// <exception cref="NoNodeException">The job does not exist.</exception>
    /// <exception cref="InvalidDataException">The znode contains something else.</exception>
    internal async Task<JobSnapshot?> ReadAsync(Action<WatchEvent>? watcher, CancellationToken cancellationToken)
    {
        // Requests keep their order, so the control and the record are not older than the state.
        var reading = (watcher is null
            ? client.GetDataAsync(path, cancellationToken) : client.GetDataAsync(path, watcher, cancellationToken)).AsTask();
        var finding = client.ExistsAsync(ControlPath, cancellationToken).AsTask();
        var recalling = OptionalRead.DataAsync(client, RecordPath, cancellationToken).AsTask();
        await Task.WhenAll(reading, finding, recalling).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // First, because callers expect the error of a missing job, which would hide this one.
        var record = await recalling.ConfigureAwait(false);
        var znode = await reading.ConfigureAwait(false);
        var control = await finding.ConfigureAwait(false) is null
            ? null : await OptionalRead.DataAsync(client, ControlPath, cancellationToken).ConfigureAwait(false);
        var (job, isCurrent) = Parse(znode, control, record);
        if (job.State is null || (isCurrent && !job.DependsOnChildren))
            return job;
        var children = await (watcher is null
            ? client.GetChildrenAsync(path, cancellationToken)
            : client.GetChildrenAsync(path, watcher, cancellationToken)).ConfigureAwait(false);
        // The claim of a tick that has just ended would look lost.
        if (children.Stat.Mzxid != znode.Stat.Mzxid)
            return null;
        job = job with { Children = children.Names };
        return isCurrent ? job : await CatchUpAsync(job, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the job with one request, and without a watch.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    internal async Task<JobSnapshot?> ReadAtOnceAsync(CancellationToken cancellationToken)
    {
        var reads = await client.BeginRead().GetData(path).GetChildren(path).GetData(ControlPath).GetData(RecordPath)
            .ReadAsync(cancellationToken).ConfigureAwait(false);
        foreach (var failed in reads.OfType<ReadFailed>())
        {
            if (failed.Path == path || failed.Reason is not NoNodeException)
                throw failed.Reason;
        }
        var (job, isCurrent) = Parse(((DataRead)reads[0]).Znode, (reads[2] as DataRead)?.Znode, (reads[3] as DataRead)?.Znode);
        job = job with { Children = ((ChildrenRead)reads[1]).Names };
        return job.State is null || isCurrent ? job : await CatchUpAsync(job, cancellationToken).ConfigureAwait(false);
    }

    internal async Task<JobControl?> ReadControlAsync(CancellationToken cancellationToken) =>
        ParseControl(await OptionalRead.DataAsync(client, ControlPath, cancellationToken).ConfigureAwait(false));

    /// <summary>Adds a change to a transaction. Its first operation sets the state, if that is still the snapshot's.</summary>
    /// <remarks>No client may set the control, the record or a result, so each change deletes and creates it. The job's ACL then
    /// decides, even if it was set later.</remarks>
    internal void Write(Transaction transaction, JobSnapshot snapshot, JobChange change, CreateOptions readOnly)
    {
        // A command keeps the properties that a later version has added.
        var state = ReferenceEquals(change.State, snapshot.State)
            ? snapshot.Znode.Data : JsonSerializer.SerializeToUtf8Bytes(change.State, SchedulingJson.Default.JobState);
        transaction.SetData(path, state, snapshot.Znode.Version);
        byte[] control = Serialize(change.Control);
        if (!control.AsSpan().SequenceEqual(Serialize(snapshot.Control)))
            Replace(ControlName, control, snapshot.StoredControl is not null);
        Replace(RecordName, change.Record.ToBytes(), snapshot.HasRecord);
        foreach (var result in change.Results)
        {
            var name = new ResultName(result.Tick, result.Run);
            byte[] data = JsonSerializer.SerializeToUtf8Bytes(result, SchedulingJson.Default.JobResult);
            // The result exists only if an operator has reset the state.
            Replace($"{name}", data, snapshot.Children?.Contains($"{name}") == true);
            if (result.IsFailure)
                Replace(name.FailureName, data, snapshot.Children?.Contains(name.FailureName) == true);
        }

        void Replace(string name, byte[] data, bool exists)
        {
            if (exists)
                transaction.Delete($"{path}/{name}");
            transaction.Create($"{path}/{name}", data, readOnly);
        }
    }

    internal async Task<IReadOnlyList<JobResult>> ReadResultsAsync(CancellationToken cancellationToken)
    {
        var children = await OptionalRead.ChildrenAsync(client, path, cancellationToken).ConfigureAwait(false);
        var kept = ResultName.Sort(children);
        var names = ResultName.SortFailures(children).Except(kept).Select(static name => name.FailureName)
            .Concat(kept.Select(static name => name.ToString()));
        var results = await Task.WhenAll(names.Select(name => ReadResultAsync(name, cancellationToken))).ConfigureAwait(false);
        return [.. results.OfType<JobResult>().OrderBy(static result => (result.Tick, result.Run))];
    }

    /// <summary>Reads what running instances report about the job's entry in their configuration.</summary>
    internal async Task<IReadOnlyList<EntryProblem>> ReadProblemsAsync(CancellationToken cancellationToken)
    {
        var children = await OptionalRead.ChildrenAsync(client, path, cancellationToken).ConfigureAwait(false);
        var reads = children.Where(EntryProblem.IsName).Order(StringComparer.Ordinal).Take(EntryProblem.MaxPerJob)
            .Select(name => ReadProblemAsync(name, cancellationToken));
        return [.. (await Task.WhenAll(reads).ConfigureAwait(false)).OfType<EntryProblem>()];
    }

    internal Task<JobResult?> ReadResultAsync(ResultName name, CancellationToken cancellationToken) =>
        ReadResultAsync(name.ToString(), cancellationToken);

    private async Task<JobResult?> ReadResultAsync(string name, CancellationToken cancellationToken) =>
        await OptionalRead.DataAsync(client, $"{path}/{name}", cancellationToken).ConfigureAwait(false) is { } znode
            ? SchedulingJson.TryParse(znode.Data.Span, SchedulingJson.Default.JobResult)
            : null;

    private async Task<EntryProblem?> ReadProblemAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            var znode = await client.GetDataAsync($"{path}/{name}", cancellationToken).ConfigureAwait(false);
            return EntryProblem.TryParse(znode.Data.Span);
        }
        catch (CoordinationException exception) when (exception is NoNodeException or AccessDeniedException)
        {
            // It has ended, or it is older than the reader's permission for the job.
            return null;
        }
    }

    private async Task<JobSnapshot?> CatchUpAsync(JobSnapshot job, CancellationToken cancellationToken)
    {
        var names = RecordCatchUp.Missing(job).ToList();
        var reads = names.Select(name => OptionalRead.DataAsync(client, $"{path}/{name}", cancellationToken).AsTask());
        var results = new List<JobResult>();
        foreach (var (name, znode) in names.Zip(await Task.WhenAll(reads).ConfigureAwait(false)))
        {
            if (znode is null)
                return null;
            // The success before a damaged result must not cover its time.
            results.Add(SchedulingJson.TryParse(znode.Value.Data.Span, SchedulingJson.Default.JobResult)
                ?? new JobResult { Tick = name.Tick, FirstTick = name.Tick, Outcome = JobOutcome.Failed, Run = name.Run });
        }
        return job with { Record = RecordCatchUp.Apply(job, results) };
    }

    private (JobSnapshot Job, bool IsRecordCurrent) Parse(Znode znode, Znode? control, Znode? record)
    {
        var state = znode.Data.IsEmpty ? null : JobState.TryParse(znode.Data.Span)
            ?? throw new InvalidDataException($"the znode {path} has data that is not the state of a job; use another path");
        var job = new JobSnapshot(state, znode, ParseControl(control), null)
        {
            // A record beyond the cursor is from before an operator has reset the state.
            Record = ParseRecord(record) is { } stored && stored.Cursor <= state?.Cursor ? stored : TickRecord.Empty,
            HasRecord = record is not null,
            ControlTime = control?.Stat.Ctime ?? 0,
        };
        // A stored state can have been set without the record.
        return (job, record?.Stat.Czxid == znode.Stat.Mzxid && !(control?.Stat.Czxid > znode.Stat.Mzxid));
    }

    private JobControl? ParseControl(Znode? znode) => znode is null ? null : JobControl.TryParse(znode.Value.Data.Span)
        ?? throw new InvalidDataException($"the znode {ControlPath} has data that is not the control of a job; delete it");

    private TickRecord? ParseRecord(Znode? znode) => znode is null ? null : TickRecord.TryParse(znode.Value.Data.Span)
        ?? throw new InvalidDataException($"the znode {RecordPath} has data that is not the record of a job; move or delete it");

    private static byte[] Serialize(JobControl control) =>
        JsonSerializer.SerializeToUtf8Bytes(control, SchedulingJson.Default.JobControl);
}
