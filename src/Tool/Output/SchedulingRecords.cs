namespace Coordination.Tool.Output;

// ticks
internal sealed record NextTickJson(string Tick, string Local) : JsonRecord;

// jobs, partitions
internal sealed record JobJson(
    string Path, string Schedule, string? Next, IEnumerable<RunningTickJson> Running, JobResultJson? Last)
    : JsonRecord;
internal sealed record RunningTickJson(string Tick, string? Owner, int Attempt, string Started);
internal sealed record JobResultJson(
    string Tick, string Outcome, string? Owner, int Attempts, string? Started, string Finished, string? Message);
internal sealed record PartitionJson(
    string Path, int Partition, string? Owner, string? Token, string? Assigned, IEnumerable<string> Standbys) : JsonRecord;
