using System.Globalization;
using Coordination.Client.Recipes;

namespace Coordination.Inspection.Formats;

/// <summary>Describes the records of jobs and partitions, with one fact in each line.</summary>
internal static class SchedulingText
{
    /// <returns>Null if the data is no such record.</returns>
    public static (string Format, string Text)? Of(ReadOnlySpan<byte> data)
    {
        // The parser rejects other JSON with an exception, which is too slow for a list of znodes.
        if (data.StartsWith("{\"type\":\"job\""u8) && JobState.TryParse(data) is { } job)
            return ("job", Join(Describe(job)));
        if (data.StartsWith("{\"tick\":"u8) && SchedulingJson.TryParse(data, SchedulingJson.Default.JobResult) is { } result)
            return ("job result", Join(Describe("Tick", result)));
        if (data.StartsWith("{\"type\":\"partitions\""u8) && PartitionAssignment.TryParse(data) is { } assignment)
            return ("partitions", Join(Describe(assignment)));
        return null;
    }

    /// <summary>Gives units to an interval such as "every 1.00:00:00". Instances compare the stored text, so that stays.</summary>
    public static string Schedule(string description)
    {
        if (description.Split(' ') is not ["every", var text]
            || !TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out var span))
        {
            return description;
        }
        (int Count, string Unit)[] parts =
        [
            (span.Days, span.Days == 1 ? "day" : "days"), (span.Hours, "h"), (span.Minutes, "min"), (span.Seconds, "s"),
            (span.Milliseconds, "ms"),
        ];
        return "every" + string.Concat(parts.Where(static part => part.Count > 0).Select(static one => $" {one.Count} {one.Unit}"));
    }

    private static IEnumerable<string> Describe(JobState job) =>
    [
        $"Schedule: {Schedule(job.Schedule)}",
        .. job.Last is null ? [] : Describe("Last tick", job.Last),
        .. job.Running.Select(static running =>
            $"Running: tick {Time(running.Tick)}, by {running.Owner} since {Time(running.Started)}, attempt {running.Attempt}"),
        $"Next tick: {Time(job.Next)}",
    ];

    private static IEnumerable<string> Describe(string label, JobResult result)
    {
        string first = result.FirstTick == result.Tick ? "" : $"{Time(result.FirstTick)} to ";
        yield return $"{label}: {first}{Time(result.Tick)}, {result.Outcome.ToString().ToLowerInvariant()}";
        if (result.Owner is not null)
            yield return $"Run: by {result.Owner}, {Time(result.Started)} to {Time(result.Finished)}, attempt {result.Attempts}";
        if (result.Message is not null)
            yield return $"Message: {result.Message}";
    }

    private static IEnumerable<string> Describe(PartitionAssignment assignment)
    {
        var places = assignment.Partitions
            .SelectMany(static (members, partition) => members.Select((member, rank) => (member, IsOwner: rank == 0, partition)))
            .ToLookup(static place => (place.member, place.IsOwner), static place => place.partition);
        yield return $"Partitions: {assignment.Partitions.Count}, members: {assignment.Members.Count}";
        foreach (var (index, member) in assignment.Members.Index())
        {
            string standby = places.Contains((index, false)) ? $"; standby for {string.Join(", ", places[(index, false)])}" : "";
            string assigned = places.Contains((index, true)) ? string.Join(", ", places[(index, true)]) : "none";
            yield return $"{member.Name} (weight {member.Weight}): {assigned}{standby}";
        }
    }

    private static string Time(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.FFF 'UTC'", CultureInfo.InvariantCulture) ?? "none";

    private static string Join(IEnumerable<string> lines) => string.Join('\n', lines.Select(Printable.Line));
}
