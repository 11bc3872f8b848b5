namespace Coordination.Server.History;

/// <summary>Bounds the cost of one call of <see cref="ChangeHistory"/>.</summary>
internal sealed record HistoryLimits
{
    /// <summary>How many bytes of log a page reads. Each row counts as <see cref="RowCost"/> bytes more than it has.</summary>
    public long PageCost { get; init; } = 64 << 20;

    /// <summary>The same for the search for the earlier data of one change; enough for the default retention of the log.</summary>
    public long ChangeCost { get; init; } = 1 << 30;

    /// <summary>After how many bytes of paths, ACLs and data a page takes no more changes. The search for earlier data ends at
    /// twice as many.</summary>
    public long PageBytes { get; init; } = 8 << 20;

    /// <summary>How much memory the past state of a subtree may take.</summary>
    public long StateBytes { get; init; } = 64 << 20;

    public const int RowCost = 128;

    /// <summary>How much memory a search for ACLs takes. Each path counts as <see cref="AclOverhead"/> bytes more than it
    /// has.</summary>
    public const int AclBytes = 32 << 20;

    public const int AclOverhead = 64;
}
