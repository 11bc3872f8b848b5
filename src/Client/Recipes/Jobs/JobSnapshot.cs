namespace Coordination.Client.Recipes;

/// <summary>The znodes of a job at one version.</summary>
/// <param name="State">Null if the job is new.</param>
/// <param name="Znode">The job's znode.</param>
/// <param name="StoredControl">Null if the job has no such znode.</param>
/// <param name="Children">The names of the claims and results; null if they were not needed. A running tick needs them.</param>
internal sealed record JobSnapshot(JobState? State, Znode Znode, JobControl? StoredControl, IReadOnlyList<string>? Children)
{
    internal JobControl Control => StoredControl ?? JobControl.None;

    /// <summary>When the control was written, in milliseconds of the servers' clock; 0 if there is none.</summary>
    internal long ControlTime { get; init; }

    internal TickRecord Record { get; init; } = TickRecord.Empty;

    /// <summary>What instances report about the job's entry. Only the readers of its status read that.</summary>
    internal IReadOnlyList<EntryProblem> Problems { get; init; } = [];

    /// <summary>Whether the znode of the record exists.</summary>
    internal bool HasRecord { get; init; }

    /// <summary>Whether the children can change a decision, as when the claim of a running tick disappears.</summary>
    internal bool DependsOnChildren => State?.Running.Count > 0 || Control.Requests.Any(static request => request.Until is null);

    /// <summary>Whether no tick has started or was skipped.</summary>
    internal bool IsNew => Record.Ranges.Count == 0 && State?.Last is null;

    /// <summary>The tick with which the job began; null if that is unknown.</summary>
    internal DateTimeOffset? FirstTick => IsNew ? State?.Next : Record.FirstTick;

    internal bool IsClaimed(RunningTick entry) => entry.Claim is not null && Children!.Contains(entry.Claim);

    internal bool AwaitsRetry(RunningTick entry, DateTimeOffset now) =>
        Control.RunOf(entry.Tick) is { IsCancelled: false } run && run.RetryAt > now;

    /// <summary>Whether a run of a tick has started and has no result.</summary>
    internal bool HasStarted(DateTimeOffset tick) => State!.IsRunning(tick) || Record.Retries.Any(retry => retry.Run.Tick == tick);

    /// <summary>The end of the time that a request will cover. Until an instance has stored it, this is an upper bound.</summary>
    internal DateTimeOffset EndOf(RunRequest request) => request.Until ?? ResultAfter(request.Last);

    /// <summary>A run that may cover a time. It has started without a record, so its end is unknown.</summary>
    internal ResultName? UnboundedRunAt(DateTimeOffset time) =>
        Record.Ranges.FirstOrDefault(range => range.IsUnbounded && range.From <= time && time < ResultAfter(range.From))?.Owner;

    private DateTimeOffset ResultAfter(DateTimeOffset time) => (Children ?? []).Select(ResultName.TryParse)
        .Where(name => name is { Run: 0 } && name.Value.Tick > time).Min(static name => name?.Tick) ?? DateTimeOffset.MaxValue;
}
