namespace Coordination.Server.History;

/// <summary>A part of the history.</summary>
/// <param name="Changes">The changes, newest first. There may be fewer than the limit, or none, although more follow.</param>
/// <param name="Next">The <see cref="HistoryQuery.Before"/> of the next page; null if the log has been searched to its
/// beginning, or to that of the filter.</param>
/// <param name="Reach">The oldest entry of the log; null if the log is empty.</param>
internal sealed record HistoryPage(IReadOnlyList<PastChange> Changes, HistoryCursor? Next, HistoryReach? Reach);

/// <summary>How far back the history reaches: the zxid and time of the oldest entry of the log.</summary>
/// <param name="IsComplete">Whether the log still begins with the creation of the service.</param>
internal sealed record HistoryReach(long Zxid, DateTimeOffset Time, bool IsComplete = false);
