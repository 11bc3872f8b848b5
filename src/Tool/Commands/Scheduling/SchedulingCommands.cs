using System.CommandLine;
using System.Globalization;
using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Inspection.Scheduling;
using Coordination.Inspection.Trees;
using Coordination.Tool.Commands.Data;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Scheduling;

/// <summary><c>jobs</c> and <c>partitions</c>.</summary>
internal static class SchedulingCommands
{
    public static Command CreateJobs()
    {
        var check = new Option<bool>("--check")
        {
            Description = "show only jobs that have failed, hang, are overdue or have an invalid entry, "
                + "and return the exit code 4 if there are any",
        };
        return Create(
            "jobs", "Show recurring jobs: their last and next tick, owner and result.", ReadJobsAsync, ToJson, WriteTable,
            (check, static job => job.NeedsAttention));
    }

    public static Command CreatePartitions() => Create(
        "partitions", "Show which members own the partitions of groups.", PartitionReader.ReadAsync, ToJson, WriteTable);

    public static JobResultJson ToJson(JobResult result) => new(
        Time(result.Tick), result.Outcome.ToString().ToLowerInvariant(), result.Owner, result.Attempts,
        result.Started is { } started ? Time(started) : null, Time(result.Finished), result.Message, Time(result.FirstTick),
        result.Run);

    public static string Describe(RequestedJson range) =>
        $"requested {range.First}{(range.Last == range.First ? "" : $" to {range.Last}")}";

    public static string Time(DateTimeOffset time) => ZnodeText.Time(time.ToUnixTimeMilliseconds());

    private static Command Create<TStatus, TJson>(
        string name, string description,
        Func<ICoordinationClient, IAsyncEnumerable<TreeZnode>, CancellationToken, Task<List<TStatus>>> read,
        Func<TStatus, TJson> toJson, Action<IEnumerable<TStatus>> writeTable,
        (Option<bool> Option, Func<TStatus, bool> IsProblem)? check = null)
        where TJson : JsonRecord
    {
        var path = PathArgument.CreateOptional("where to search, with everything below");
        var command = new Command(name, description) { path };
        if (check is { Option: var option })
            command.Options.Add(option);
        CommandScope.SetAction(command, async scope =>
        {
            var client = await scope.ConnectAsync(isReadOnly: true);
            var unreadable = new UnreadableZnodes();
            var found = await read(
                client, ReadTreeAsync(client, scope.Arguments.GetValue(path)!, unreadable), scope.CancellationToken);
            bool isChecked = check is not null && scope.Arguments.GetValue(check.Value.Option);
            if (isChecked)
                found = [.. found.Where(check!.Value.IsProblem)];
            if (scope.IsJson)
                JsonOutput.WriteList(found.Select(toJson));
            else
                writeTable(found);
            int exitCode = unreadable.Report();
            return isChecked && found.Count > 0 ? ExitCode.ConditionFailed : exitCode;
        });
        return command;
    }

    // The warnings are no rows, so that --check shows them without counting them.
    private static async Task<List<DistributedJobStatus>> ReadJobsAsync(
        ICoordinationClient client, IAsyncEnumerable<TreeZnode> tree, CancellationToken cancellationToken)
    {
        var jobs = await JobReader.ReadAsync(client, tree, cancellationToken);
        foreach (var job in jobs)
        {
            foreach (string warning in job.EntryWarnings)
                Messages.Warning(Printable.Line($"{job.Path} has the entry {warning}"));
        }
        return jobs;
    }

    private static async IAsyncEnumerable<TreeZnode> ReadTreeAsync(
        ICoordinationClient client, string root, UnreadableZnodes unreadable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var progress = new Progress("znodes read");
        var reader = new TreeReader(client) { WithData = true, Skips = JobReader.IsResult };
        await foreach (var znode in reader.ReadAsync(root, cancellationToken))
        {
            progress.Add();
            if (znode.Stat is null)
                unreadable.Add(znode.Path);
            yield return znode;
        }
    }

    private static void WriteTable(IEnumerable<DistributedJobStatus> jobs)
    {
        var table = new ConsoleTable("PATH", "SCHEDULE", "LAST", "OWNER", "NEXT", "RESULT");
        foreach (var status in jobs)
        {
            var job = ToJson(status);
            // A running tick is more recent than any result.
            var (tick, owner, result) = job.Running.LastOrDefault() is { } running
                ? (running.Tick, running.Owner, Describe(running))
                : (job.Last?.Tick, job.Last?.Owner,
                    job.Last?.Message is { } message ? $"{job.Last.Outcome}: {message}" : job.Last?.Outcome);
            // After a change of the schedule, a skipped period can lie ahead.
            var skipped = status.Periods.Where(static period => period.From <= DateTimeOffset.UtcNow).Reverse()
                .TakeWhile(static period => period.State == TickState.Skipped).LastOrDefault();
            // An earlier success must not hide what has happened since.
            bool isOutdated = status is { Running.Count: 0, Last.Outcome: JobOutcome.Succeeded }
                && (job.IsOverdue || skipped is not null);
            string?[] states =
            [
                .. job.EntryErrors.Select(static error => $"invalid entry {error}"),
                isOutdated ? null : result, job.IsPaused ? "paused" : null, job.IsOverdue ? "overdue" : null,
                job.IsHanging ? "delays its next tick or exceeds its time limit" : null,
                job.HasDroppedTick ? "a change of the schedule has dropped a tick" : null,
                .. job.Waiting.Select(static wait => $"{wait.Tick} waits for {wait.Reason}"),
                .. job.Requested.Take(1).Select(Describe),
                status.MissedPeriods is [var missed, ..] ? $"missed ticks since {Time(missed.From)}: fill or mark them"
                    : skipped is null ? null : $"skipped the ticks since {Time(skipped.From)}",
                isOutdated ? $"last run {result}" : null,
            ];
            table.Add(
                job.Path, job.Schedule is "" ? "-" : job.Schedule, tick ?? "-", owner ?? "-", job.Next ?? "-",
                string.Join("; ", states.OfType<string>().DefaultIfEmpty("-")));
        }
        table.Write();
    }

    private static void WriteTable(IEnumerable<PartitionStatus> partitions)
    {
        var table = new ConsoleTable("PATH", "#PARTITION", "OWNER", "TOKEN", "ASSIGNED", "STANDBYS");
        foreach (var partition in partitions.Select(ToJson))
        {
            table.Add(
                partition.Path, partition.Partition.ToString(CultureInfo.InvariantCulture), partition.Owner ?? "-",
                partition.Token ?? "-", partition.Assigned ?? "-", string.Join(", ", partition.Standbys.DefaultIfEmpty("-")));
        }
        table.Write();
    }

    private static JobJson ToJson(DistributedJobStatus job) => new(
        job.Path, job.Schedule, job.Next is { } next ? Time(next) : null,
        job.Running.Select(static tick => new RunningTickJson(
            Time(tick.Tick), tick.Owner, tick.Attempt, Time(tick.Started), tick.RetryAt is { } at ? Time(at) : null, tick.Message,
            tick.IsCancelled)),
        job.Last is { } last ? ToJson(last) : null, job.IsPaused, job.IsOverdue, job.IsHanging,
        job.Waiting.Select(static wait => new WaitingTickJson(Time(wait.Tick), wait.Reason)),
        job.Requested.Select(static range => new RequestedJson(Time(range.First), Time(range.Last))), job.HasDroppedTick,
        job.MissedPeriods.Count > 0, job.EntryErrors, job.EntryWarnings);

    private static string Describe(RunningTickJson tick) => tick.IsCancelled ? "cancelled, but not ended"
        : tick.Owner is not null ? "running"
        : tick.RetryAt is null ? "waits for a takeover"
        : $"retry at {tick.RetryAt} after: {tick.Message}";

    private static PartitionJson ToJson(PartitionStatus partition) => new(
        partition.Group, partition.Index, partition.Owner, partition.FencingToken is { } token ? ZnodeText.Hex(token) : null,
        partition.Assigned, partition.Standbys);
}
