namespace Coordination.Tool.Output;

// ticks
internal sealed record NextTickJson(string Tick, string Local) : JsonRecord;

// jobs, job, partitions
internal sealed record JobJson(
    string Path, string Schedule, string? Next, IEnumerable<RunningTickJson> Running, JobResultJson? Last, bool IsPaused,
    bool IsOverdue, bool IsHanging, IEnumerable<WaitingTickJson> Waiting, IEnumerable<RequestedJson> Requested,
    bool HasDroppedTick, bool HasMissedTicks, IEnumerable<string> EntryErrors, IEnumerable<string> EntryWarnings) : JsonRecord;
internal sealed record RunningTickJson(
    string Tick, string? Owner, int Attempt, string Started, string? RetryAt, string? Message, bool IsCancelled);
internal sealed record WaitingTickJson(string Tick, string Reason);
internal sealed record RequestedJson(string First, string Last);
internal sealed record JobCommandJson(string Path, string Action, RequestedJson? Requested, IEnumerable<DependentJson> Dependents)
    : JsonRecord;
internal sealed record DependentJson(string Path, RequestedJson Requested);
internal sealed record JobPeriodJson(string From, string? Until, string State) : JsonRecord;
internal sealed record JobResultJson(
    string Tick, string Outcome, string? Owner, int Attempts, string? Started, string Finished, string? Message, string FirstTick,
    long Run) : JsonRecord;
internal sealed record PartitionJson(
    string Path, int Partition, string? Owner, string? Token, string? Assigned, IEnumerable<string> Standbys) : JsonRecord;

// dead-letters
internal sealed record DeadLetterJson(
    string Name, string Time, int Attempts, string Reason, string? Text, string? Base64, Guid Id) : JsonRecord;
internal sealed record PutBackJson(IEnumerable<string> PutBack) : JsonRecord;
internal sealed record DeletedLettersJson(IEnumerable<string> Deleted) : JsonRecord;

// queues
internal sealed record QueueJson(
    string Path, int Elements, int Claimed, int Retrying, long OldestSeconds, int Overdue, int Hanging, int DeadLetters)
    : JsonRecord;
