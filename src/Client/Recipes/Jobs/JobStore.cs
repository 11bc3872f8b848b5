using System.Globalization;
using System.Text.Json;

namespace Coordination.Client.Recipes;

/// <summary>The znodes of a job at one point in time.</summary>
/// <param name="State">Null if the job is new.</param>
/// <param name="Version">The version of the job's znode.</param>
/// <param name="Children">The names of the claims and results; null if no tick is running, so that they were not read.</param>
internal sealed record JobSnapshot(JobState? State, int Version, IReadOnlyList<string>? Children)
{
    internal bool IsClaimed(RunningTick entry) => entry.Claim is not null && Children!.Contains(entry.Claim);
}

/// <summary>Reads and writes the znodes of a job: its state, and below it the claims and the results.</summary>
internal sealed class JobStore(ICoordinationClient client, string path, JobSchedule schedule, int keptResults, SchedulingLog log)
{
    private const string ResultPrefix = "result-";
    private const string TickFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    // Keeps the transaction small after the number of kept results was reduced.
    private const int MaxDeletions = 100;

    internal static string NewClaimName() => $"claim-{Guid.NewGuid():n}";

    /// <summary>Whether a name has the form of a result's. Searches for jobs can skip these znodes, of which there are
    /// many.</summary>
    internal static bool IsResultName(string name) => name.StartsWith(ResultPrefix, StringComparison.Ordinal)
        && DateTime.TryParseExact(name.AsSpan(ResultPrefix.Length), TickFormat, CultureInfo.InvariantCulture, default, out _);

    /// <summary>Reads the job, and creates its znode if it is missing.</summary>
    /// <param name="watcher">Notified when a running tick ends or loses its owner; null for no watch.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Null if the job has changed between the reads.</returns>
    /// <exception cref="InvalidDataException">The znode contains something else.</exception>
    internal async Task<JobSnapshot?> ReadAsync(Action<WatchEvent>? watcher, CancellationToken cancellationToken)
    {
        if (await OptionalRead.DataAsync(client, path, cancellationToken).ConfigureAwait(false) is not { } znode)
        {
            await client.EnsurePathAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
            return null;
        }
        var state = znode.Data.IsEmpty ? null : JobState.TryParse(znode.Data.Span)
            ?? throw new InvalidDataException($"the znode {path} has data that is not the state of a job; use another path");
        if (state is not { Running.Count: > 0 })
            return new JobSnapshot(state, znode.Version, null);
        var children = await (watcher is null
            ? client.GetChildrenAsync(path, cancellationToken)
            : client.GetChildrenAsync(path, watcher, cancellationToken)).ConfigureAwait(false);
        // The claim of a tick that has just ended would look lost.
        return children.Stat.Mzxid == znode.Stat.Mzxid ? new JobSnapshot(state, znode.Version, children.Names) : null;
    }

    /// <summary>Builds the transaction for a change. Its first operation sets the state, if that is still the snapshot's.</summary>
    internal async Task<Transaction> PrepareAsync(
        JobSnapshot snapshot, JobState state, IReadOnlyList<JobResult> results, CancellationToken cancellationToken)
    {
        state = results.Aggregate(state, static (before, result) => before.With(result));
        // During an upgrade, the stored schedule can be another one. Its next tick stays as long as it is ahead.
        if (state.Schedule == schedule.ToString() || !(state.Next > state.Cursor))
            state = state with { Next = schedule.Next(state.Cursor) };
        var transaction = client.BeginTransaction()
            .SetData(path, JsonSerializer.SerializeToUtf8Bytes(state, SchedulingJson.Default.JobState), snapshot.Version);
        if (results.Count == 0)
            return transaction;
        var names = ResultNames(
            snapshot.Children ?? await OptionalRead.ChildrenAsync(client, path, cancellationToken).ConfigureAwait(false));
        foreach (var result in results)
        {
            string name = NameOf(result.Tick);
            byte[] data = JsonSerializer.SerializeToUtf8Bytes(result, SchedulingJson.Default.JobResult);
            // The result exists only if an operator has reset the state.
            if (names.Add(name))
                transaction.Create($"{path}/{name}", data);
            else
                transaction.SetData($"{path}/{name}", data);
        }
        foreach (string name in names.Take(Math.Min(names.Count - keptResults, MaxDeletions)))
            transaction.Delete($"{path}/{name}");
        return transaction;
    }

    /// <summary>Logs the ticks that a committed transaction has skipped or abandoned.</summary>
    internal void Report(IReadOnlyList<JobResult> results)
    {
        foreach (var result in results.Where(static result => result.Outcome is JobOutcome.Skipped or JobOutcome.Abandoned))
            log.TicksNotRun(path, result.FirstTick, result.Tick, result.Outcome, result.Message);
    }

    internal async Task<IReadOnlyList<JobResult>> ReadResultsAsync(CancellationToken cancellationToken)
    {
        var names = ResultNames(await OptionalRead.ChildrenAsync(client, path, cancellationToken).ConfigureAwait(false));
        var results = await Task.WhenAll(names.Select(name => ReadResultAsync(name, cancellationToken))).ConfigureAwait(false);
        return [.. results.OfType<JobResult>()];
    }

    internal Task<JobResult?> ReadResultAsync(DateTimeOffset tick, CancellationToken cancellationToken) =>
        ReadResultAsync(NameOf(tick), cancellationToken);

    private async Task<JobResult?> ReadResultAsync(string name, CancellationToken cancellationToken) =>
        await OptionalRead.DataAsync(client, $"{path}/{name}", cancellationToken).ConfigureAwait(false) is { } znode
            ? SchedulingJson.TryParse(znode.Data.Span, SchedulingJson.Default.JobResult)
            : null;

    // The order of the names is that of the ticks.
    private static string NameOf(DateTimeOffset tick) =>
        ResultPrefix + tick.UtcDateTime.ToString(TickFormat, CultureInfo.InvariantCulture);

    private static SortedSet<string> ResultNames(IEnumerable<string> children) =>
        new(children.Where(static name => name.StartsWith(ResultPrefix, StringComparison.Ordinal)), StringComparer.Ordinal);
}
