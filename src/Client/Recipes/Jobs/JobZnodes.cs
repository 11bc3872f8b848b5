using System.Globalization;
using System.Text.Json;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The znodes of a job. If the control is newer than the state, the version is outdated, so no write succeeds.</summary>
/// <param name="State">Null if the job is new.</param>
/// <param name="Znode">The job's znode.</param>
/// <param name="StoredControl">Null if the job has no such znode.</param>
/// <param name="Children">The names of the claims and results; null if they were not read, which needs a running tick.</param>
internal sealed record JobSnapshot(JobState? State, Znode Znode, JobControl? StoredControl, IReadOnlyList<string>? Children)
{
    internal JobControl Control => StoredControl ?? JobControl.None;

    internal bool IsClaimed(RunningTick entry) => entry.Claim is not null && Children!.Contains(entry.Claim);
}

/// <summary>The name of a result. Names of one kind have the order in which they are deleted.</summary>
internal readonly record struct ResultName(DateTimeOffset Tick, long Run)
{
    private const string Scheduled = "result-";
    private const string Requested = "run-";
    private const string TickFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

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

    public override string ToString() => (Run == 0 ? Scheduled : FormattableString.Invariant($"{Requested}{Run:D10}-"))
        + Tick.UtcDateTime.ToString(TickFormat, CultureInfo.InvariantCulture);
}

/// <summary>Reads the znodes of a job: its state, and below it the control, the claims and the results.</summary>
internal sealed class JobZnodes(ICoordinationClient client, string path)
{
    internal const string ControlName = "control";

    /// <summary>No client may set the control or a result, so each change deletes and creates it. The job's ACL then decides, even
    /// if it was set later.</summary>
    internal static CreateOptions ReadOnly { get; } = new() { Acl = [Acl.ReadOnly] };

    internal string ControlPath { get; } = $"{path}/{ControlName}";

    /// <summary>Reads the job.</summary>
    /// <param name="watcher">Notified when the job changes, or a running tick loses its owner; null for no watch.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="withChildren">Whether to read the children even if no tick is running.</param>
    /// <returns>Null if the job has changed between the reads.</returns>
    /// <exception cref="NoNodeException">The job does not exist.</exception>
    /// <exception cref="InvalidDataException">The znode contains something else.</exception>
    internal async Task<JobSnapshot?> ReadAsync(
        Action<WatchEvent>? watcher, CancellationToken cancellationToken, bool withChildren = false)
    {
        // Requests keep their order, so the control is not older than the state.
        var reading = (watcher is null
            ? client.GetDataAsync(path, cancellationToken) : client.GetDataAsync(path, watcher, cancellationToken)).AsTask();
        var finding = client.ExistsAsync(ControlPath, cancellationToken).AsTask();
        await Task.WhenAll(reading, finding).ConfigureAwait(false);
        var znode = await reading.ConfigureAwait(false);
        var state = znode.Data.IsEmpty ? null : JobState.TryParse(znode.Data.Span)
            ?? throw new InvalidDataException($"the znode {path} has data that is not the state of a job; use another path");
        var control = await finding.ConfigureAwait(false) is null
            ? null : await ReadControlAsync(cancellationToken).ConfigureAwait(false);
        if (!withChildren && state is not { Running.Count: > 0 })
            return new JobSnapshot(state, znode, control, null);
        var children = await (watcher is null
            ? client.GetChildrenAsync(path, cancellationToken)
            : client.GetChildrenAsync(path, watcher, cancellationToken)).ConfigureAwait(false);
        // The claim of a tick that has just ended would look lost.
        return children.Stat.Mzxid == znode.Stat.Mzxid ? new JobSnapshot(state, znode, control, children.Names) : null;
    }

    internal async Task<JobControl?> ReadControlAsync(CancellationToken cancellationToken) =>
        await OptionalRead.DataAsync(client, ControlPath, cancellationToken).ConfigureAwait(false) is not { } znode ? null
        : JobControl.TryParse(znode.Data.Span)
        ?? throw new InvalidDataException($"the znode {ControlPath} has data that is not the control of a job; delete it");

    /// <summary>Begins a transaction whose first operation sets the state, if that is still the snapshot's.</summary>
    internal Transaction BeginChange(JobSnapshot snapshot, ReadOnlyMemory<byte> state, JobControl control)
    {
        var transaction = client.BeginTransaction().SetData(path, state, snapshot.Znode.Version);
        byte[] data = Serialize(control);
        if (data.AsSpan().SequenceEqual(Serialize(snapshot.Control)))
            return transaction;
        if (snapshot.StoredControl is not null)
            transaction.Delete(ControlPath);
        return transaction.Create(ControlPath, data, ReadOnly);
    }

    internal async Task<IReadOnlyList<JobResult>> ReadResultsAsync(CancellationToken cancellationToken)
    {
        var names = ResultName.Sort(await OptionalRead.ChildrenAsync(client, path, cancellationToken).ConfigureAwait(false));
        var results = await Task.WhenAll(names.Select(name => ReadResultAsync(name, cancellationToken))).ConfigureAwait(false);
        return [.. results.OfType<JobResult>()];
    }

    internal async Task<JobResult?> ReadResultAsync(ResultName name, CancellationToken cancellationToken) =>
        await OptionalRead.DataAsync(client, $"{path}/{name}", cancellationToken).ConfigureAwait(false) is { } znode
            ? SchedulingJson.TryParse(znode.Data.Span, SchedulingJson.Default.JobResult)
            : null;

    private static byte[] Serialize(JobControl control) =>
        JsonSerializer.SerializeToUtf8Bytes(control, SchedulingJson.Default.JobControl);
}
