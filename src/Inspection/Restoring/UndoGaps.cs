namespace Coordination.Inspection.Restoring;

/// <summary>Collects why parts of a subtree cannot be restored, or need consent.</summary>
internal sealed class UndoGaps
{
    private const int MaxPaths = 10;

    private readonly OrderedDictionary<string, UndoGap> _gaps = [];

    /// <summary>The gaps, in the order in which they were found.</summary>
    public IReadOnlyList<UndoGap> All => _gaps.Values;

    /// <param name="reason">Follows the word "because".</param>
    /// <param name="kind">The kind of this reason.</param>
    /// <param name="path">The znode; null if the user may not know it.</param>
    public void Add(string reason, FailureKind kind, string? path = null)
    {
        if (!_gaps.TryGetValue(reason, out var gap))
            _gaps[reason] = gap = new UndoGap(reason, kind);
        if (path is not null && gap.Count++ < MaxPaths)
            gap.Paths.Add(path);
    }
}

/// <summary>The znodes to which one reason applies.</summary>
internal sealed record UndoGap(string Reason, FailureKind Kind)
{
    /// <summary>The first of those that the user may know.</summary>
    public List<string> Paths { get; } = [];

    public long Count { get; set; }
}
