using System.Net;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Pages.Sessions;

/// <summary>The sessions from one host with the same identities. Orleans clients have no host, and are grouped by name.</summary>
public sealed record ClientGroup(
    string? Host, IReadOnlyList<string> Names, string Identities, int Sessions, long? Ephemerals, long? Watches);

/// <summary>The clients with the most sessions, and a page of the sessions that match a search.</summary>
public sealed record SessionsModel(
    IReadOnlyList<ClientGroup> Clients, IReadOnlyList<SessionInfo> Sessions, int Total, int Matching, IReadOnlyList<string> Notes)
{
    public const int PageSize = 100;

    private const int MaxClients = 10;

    public string Search { get; private init; } = "";

    public int Skipped { get; private init; }

    /// <summary>Whether the server reports identities, heartbeats and watches.</summary>
    public bool HasDetails { get; private init; }

    internal static async Task<SessionsModel> ReadAsync(ConsoleRequest request)
    {
        string search = request.Query("search").Trim();
        int skip = request.Number("skip", otherwise: 0, min: 0, max: int.MaxValue - PageSize);
        var list = await request.Server.ReadSessionsAsync(request, withEphemerals: true);
        var sessions = list.Sessions.Where(static session => !session.IsConsole).ToList();
        var clients = sessions
            .GroupBy(static session => (
                Host: HostOf(session), Identities: string.Join(", ", session.Identities ?? []),
                Name: session.AddressText == session.Address ? null : session.ClientName))
            .Select(static group => new ClientGroup(
                group.Key.Host, NamesOf(group), group.Key.Identities, group.Count(),
                group.First().Ephemerals is null ? null : group.Sum(static session => (long?)session.Ephemerals),
                group.First().Watches is null ? null : group.Sum(static session => (long?)session.Watches)))
            .OrderByDescending(static client => client.Sessions).ThenBy(static client => client.Host, StringComparer.Ordinal);
        var matching = sessions.Where(session => Matches(session, search))
            .OrderByDescending(static session => session.IsAboutToExpire)
            .ThenBy(static session => session.Id, StringComparer.Ordinal).ToList();
        return new SessionsModel(
            [.. clients.Take(MaxClients)], [.. matching.Skip(skip).Take(PageSize)], sessions.Count, matching.Count, list.Notes)
        {
            Search = search,
            Skipped = skip,
            HasDetails = sessions.Any(static session => session.SilentMilliseconds is not null),
        };
    }

    // The name with the most sessions comes first.
    private static string[] NamesOf(IEnumerable<SessionInfo> sessions) =>
    [
        .. sessions.Select(static session => session.ClientName).OfType<string>().CountBy(static name => name)
            .OrderByDescending(static name => name.Value).ThenBy(static name => name.Key, StringComparer.Ordinal)
            .Select(static name => name.Key),
    ];

    private static string? HostOf(SessionInfo session) =>
        IPEndPoint.TryParse(session.Address ?? "", out var endPoint) ? endPoint.Address.ToString() : session.AddressText;

    // A complete address must not match longer ones.
    private static bool Matches(SessionInfo session, string search) =>
        IPAddress.TryParse(search, out var host) && $"{host}" == search
            ? HostOf(session) == search
            : ((string?[])[session.Id, session.Address, session.AddressText, session.ClientName, .. session.Identities ?? []])
                .Any(text => text?.Contains(search, StringComparison.OrdinalIgnoreCase) == true);
}
