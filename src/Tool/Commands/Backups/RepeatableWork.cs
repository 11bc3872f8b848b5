using System.Text;
using Coordination.Client.Recipes;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Tree;
using Coordination.Inspection;
using Coordination.Inspection.Scheduling;
using Coordination.Migration;
using Coordination.Tool.Output;
using static System.FormattableString;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Finds the jobs, queues and counters among the znodes that return to an earlier state, and warns of them.</summary>
internal sealed class RepeatableWork
{
    private const int MaxShown = 20;

    private readonly SortedSet<string> _numbers = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _named = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _sequences = new(StringComparer.Ordinal);

    public SortedSet<string> Jobs { get; } = new(StringComparer.Ordinal);

    public SortedSet<string> Queues { get; } = new(StringComparer.Ordinal);

    /// <summary>Named counters, znodes with the data of an atomic counter, and the parents of sequential znodes.</summary>
    public string[] Counters => [.. _named.Union(_numbers).Union(_sequences)];

    // Parsing other JSON would throw an exception for each znode.
    public static bool IsJob(ReadOnlySpan<byte> data) => data.IndexOf("\"cursor\""u8) >= 0 && JobState.TryParse(data) is not null;

    /// <summary>Adds the next rows of a backup, or the next changes after it.</summary>
    public void Add(IEnumerable<ZnodeChange> znodes, IEnumerable<string> counters)
    {
        _named.UnionWith(counters.Where(static name => !ImportedCopy.IsMarker(name)));
        foreach (var znode in znodes)
        {
            string path = Encoding.UTF8.GetString(znode.Path.Span);
            if (znode.Kind == ZnodeChangeKind.Delete)
                Array.ForEach([Jobs, Queues, _numbers, _sequences], paths => paths.Remove(path));
            else if (znode.DataSet && EphemeralType.SessionOf(znode.EphemeralOwner) == 0)
                Add(path, znode.Data.GetValueOrDefault().Span, isCreated: znode.Kind != ZnodeChangeKind.Patch);
        }
    }

    /// <summary>Adds a persistent znode that gets earlier data.</summary>
    public void Add(string path, ReadOnlySpan<byte> data, bool isCreated)
    {
        string name = path[(path.LastIndexOf('/') + 1)..];
        bool isNumbered = name.Length >= ZnodePath.SequenceLength
            && !name.AsSpan(^ZnodePath.SequenceLength).ContainsAnyExceptInRange('0', '9');
        Keep(Jobs, path, IsJob(data));
        Keep(_numbers, path, !isNumbered && data is { Length: sizeof(long) } and [0 or 0xFF, ..]);
        if (!isCreated || !isNumbered || DeadLetters.IsName(name))
            return;
        bool isElement = QueueSurvey.MayConcern(Encoding.UTF8.GetBytes(name));
        (isElement ? Queues : _sequences).Add(Paths.Parent(path)!);
    }

    /// <param name="keepsIds">Whether the elements of queues keep their ids.</param>
    /// <param name="arePaused">Whether the jobs were paused.</param>
    public void Report(bool keepsIds, bool arePaused = false)
    {
        const string ticks = "can repeat the ticks that have run since, as first attempts";
        Report(Jobs, arePaused ? $"these jobs are paused. After 'job resume', they {ticks}" : $"these jobs {ticks}");
        string ids = keepsIds ? "with the same ids" : "with new ids, so an id is no safe key for idempotency";
        Report(Queues, $"these queues can deliver completed elements again, {ids}");
        Report(Counters, "these counters can issue numbers again");
    }

    private static void Keep(SortedSet<string> paths, string path, bool isIncluded)
    {
        if (isIncluded)
            paths.Add(path);
        else
            paths.Remove(path);
    }

    private static void Report(IReadOnlyCollection<string> names, string warning)
    {
        if (names.Count == 0)
            return;
        Messages.Warning($"{warning}:");
        foreach (string name in names.Take(MaxShown))
            Messages.Hint($"  {Printable.Line(name)}");
        if (names.Count > MaxShown)
            Messages.Hint(Invariant($"  and {names.Count - MaxShown:N0} more"));
    }
}
