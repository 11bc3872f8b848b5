using Coordination.Inspection.Sessions;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Forms;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Pages.Sessions;

/// <summary>A session with what it holds, before an administrator ends it.</summary>
public sealed class SessionEndModel
{
    internal SessionInfo Session { get; private init; } = null!;

    internal IReadOnlyList<Holding> Holdings { get; private init; } = [];

    /// <summary>The number of further ephemeral znodes, which may not be read or are too many.</summary>
    internal int Unlisted { get; private init; }

    internal static async Task ReviewAsync(ConsoleRequest request)
    {
        var (id, count, paths) = await SessionEnding.SendAsync(request, isDryRun: true);
        var list = await request.Server.ReadSessionsAsync(request, withEphemerals: false);
        await request.Services.Pages.ShowAsync<SessionEndPage, SessionEndModel>(request, new SessionEndModel
        {
            Session = list.Sessions.FirstOrDefault(session => session.Id == id) ?? new SessionInfo(id),
            Holdings =
                await SessionHoldings.ReadAsync(await request.GetClientAsync(), SessionEnding.IdOf(request), paths, request.Token),
            Unlisted = count - paths.Count,
        });
    }

    internal static async Task<FormOutcome> SubmitAsync(ConsoleRequest request)
    {
        if (request.Form[Question.Confirm] != "true")
            return new FormOutcome.Next(ReviewAsync);
        var (id, count, _) = await SessionEnding.SendAsync(request, isDryRun: false);
        return new FormOutcome.Done(
            "/locks", $"The session {id} has ended. It had {Display.Count(count, "ephemeral znode", "ephemeral znodes")}.");
    }
}
