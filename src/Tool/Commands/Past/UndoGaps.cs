using Coordination.Tool.Output;
using static System.FormattableString;

namespace Coordination.Tool.Commands.Past;

/// <summary>Collects why parts of a subtree cannot be restored.</summary>
internal sealed class UndoGaps
{
    private const int MaxPaths = 10;

    private readonly OrderedDictionary<string, Gap> _gaps = [];

    /// <param name="reason">Completes the sentence "these znodes cannot be restored, because".</param>
    /// <param name="exitCode">The exit code for this reason.</param>
    /// <param name="path">The znode; null if the user may not know it.</param>
    public void Add(string reason, int exitCode, string? path = null)
    {
        if (!_gaps.TryGetValue(reason, out var gap))
            _gaps[reason] = gap = new Gap(exitCode);
        if (path is not null && gap.Count++ < MaxPaths)
            gap.Paths.Add(path);
    }

    /// <summary>Prints them, and returns the exit code.</summary>
    public int Report()
    {
        foreach (var (reason, gap) in _gaps)
        {
            Messages.Error($"{(gap.Count == 0 ? "some" : "these")} znodes cannot be restored, because {reason}");
            foreach (string path in gap.Paths)
                Messages.Hint($"  {Inspection.Printable.Line(path)}");
            if (gap.Count > MaxPaths)
                Messages.Hint(Invariant($"  and {gap.Count - MaxPaths:N0} more"));
        }
        return _gaps.Count == 0 ? ExitCode.Success : _gaps.GetAt(0).Value.ExitCode;
    }

    private sealed record Gap(int ExitCode)
    {
        public List<string> Paths { get; } = [];

        public long Count { get; set; }
    }
}
