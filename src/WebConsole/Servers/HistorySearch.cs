using Coordination.Inspection.Times;
using Coordination.WebConsole.Api;

namespace Coordination.WebConsole.Servers;

/// <summary>Selects a page of the history of a request's znode.</summary>
/// <param name="WithDescendants">Whether the changes of descendants are included.</param>
/// <param name="Cursor">The <see cref="HistoryPage.Next"/> of the previous page; empty for the newest changes.</param>
/// <param name="Max">The maximum number of changes, or of groups.</param>
internal sealed record HistorySearch(bool WithDescendants, string Cursor, int Max)
{
    private static readonly ZnodeChangeKind[] _kinds =
        [ZnodeChangeKind.Created, ZnodeChangeKind.DataSet, ZnodeChangeKind.Deleted, ZnodeChangeKind.AclSet];

    public Moment? Since { get; init; }

    public Moment? Until { get; init; }

    /// <summary>The kinds of changes; null for all.</summary>
    public ZnodeChangeKind[]? Kinds { get; init; }

    /// <summary>A session id, an address, or a part of a client's name or identity; null for all clients.</summary>
    public string? Client { get; init; }

    public string? PathPart { get; init; }

    public bool WithEphemerals { get; init; }

    public bool IsGrouped { get; init; }

    /// <summary>Reads the parameters that the page and the API have in common.</summary>
    /// <param name="request">The request.</param>
    /// <param name="withDescendants">Whether the changes of descendants are included.</param>
    /// <param name="max">The maximum number of changes.</param>
    /// <param name="withEphemerals">The default of the parameter ephemeral.</param>
    /// <exception cref="ConsoleException">A parameter is invalid.</exception>
    public static HistorySearch Of(ConsoleRequest request, bool withDescendants, int max, bool withEphemerals)
    {
        var now = DateTimeOffset.UtcNow;
        var (since, until) = (MomentOf(request, "since", now), MomentOf(request, "until", now));
        if (since?.Time > until?.Time || since?.Zxid > until?.Zxid)
            throw ConsoleException.BadRequest("The parameter since is later than until.");
        return new HistorySearch(withDescendants, request.Query("before"), max)
        {
            Since = since,
            Until = until,
            Kinds = TextOf(request, "operation")?.Split(',', StringSplitOptions.TrimEntries).Select(KindOf).ToArray(),
            Client = TextOf(request, "client"),
            PathPart = TextOf(request, "search"),
            WithEphemerals = request.Query("ephemeral").Length == 0 ? withEphemerals : request.Flag("ephemeral"),
            IsGrouped = request.Flag("group"),
        };
    }

    private static string? TextOf(ConsoleRequest request, string name) => request.Query(name).Trim() is [_, ..] text ? text : null;

    private static Moment? MomentOf(ConsoleRequest request, string name, DateTimeOffset now) =>
        TextOf(request, name) is not { } text ? null
        : MomentText.TryParse(text, now, out var moment) ? moment
        : throw ConsoleException.BadRequest($"The parameter {name} must be a time. Examples: {MomentText.Examples}.");

    private static ZnodeChangeKind KindOf(string name) => Array.FindIndex(_kinds, kind => EventStream.NameOf(kind) == name) switch
    {
        -1 => throw ConsoleException.BadRequest("The parameter operation must list create, setData, delete or setAcl."),
        var index => _kinds[index],
    };
}
