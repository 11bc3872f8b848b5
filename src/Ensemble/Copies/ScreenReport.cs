namespace Coordination.Ensemble.Copies;

/// <summary>What the operator must know about the servers that a member has met.</summary>
internal sealed record ScreenReport(IReadOnlyList<Stranger> Strangers, IReadOnlyList<MovedServer> Moved)
{
    /// <summary>Each problem with its remedy, and the server that it concerns. Rejections come first.</summary>
    public IReadOnlyList<(int Server, string Text)> Problems =>
    [
        .. Strangers.Select(static stranger => (stranger.Id.Server, stranger.Text)),
        .. Moved.Select(static moved => (moved.Stored.Id, $"{moved.Description}. {moved.Remedy}")),
    ];
}
