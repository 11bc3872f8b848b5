using Coordination.WebConsole.Reading;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Pages.Sessions;

/// <summary>A session with its first ephemeral znodes.</summary>
public sealed record SessionModel(SessionInfo Session, IReadOnlyList<string> Ephemerals, bool HasMore, IReadOnlyList<string> Notes)
{
    private const int MaxEphemerals = 500;

    internal bool MayEnd { get; private init; }

    internal static async Task<SessionModel> ReadAsync(ConsoleRequest request)
    {
        long id = Ids.Parse(request.Query("id"), "The session");
        string name = Ids.Format(id);
        var list = await request.Server.ReadSessionsAsync(request, withEphemerals: false);
        var paths = id == 0 ? AsyncEnumerable.Empty<string>() : request.Server.ListEphemeralsAsync(request, id);
        var (ephemerals, hasMore) = await NamePages.TakeAsync(paths, static path => path, MaxEphemerals, request.Token);
        var session = list.Sessions.FirstOrDefault(session => session.Id == name);
        return session is null && ephemerals.Count == 0
            ? throw new ConsoleException(StatusCodes.Status404NotFound, $"The session {name} has ended.")
            : new SessionModel(session ?? new SessionInfo(name), ephemerals, hasMore, list.Notes)
            {
                MayEnd = request.Server.MayAdminister(request),
            };
    }
}
