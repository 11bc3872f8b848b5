using Coordination.Inspection.Control;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Changing;

/// <summary>A session that was ended.</summary>
/// <param name="Id">The id, in hexadecimal.</param>
/// <param name="Ephemerals">The number of ephemeral znodes that it had just before.</param>
/// <param name="Paths">The first of those that the user may read.</param>
internal sealed record EndedSessionBody(string Id, int Ephemerals, IReadOnlyList<string> Paths);

/// <summary>Ends the session in the parameter <c>id</c>. The silo checks the user, and writes the audit log.</summary>
internal static class SessionEnding
{
    public static long IdOf(ConsoleRequest request) => Ids.Parse(request.Query("id"), "The session");

    public static async Task<EndedSessionBody> SendAsync(ConsoleRequest request, bool isDryRun)
    {
        request.RequireSilo("can end a session");
        long id = IdOf(request);
        string name = Ids.Format(id);
        var client = await request.GetClientAsync();
        try
        {
            var ephemerals = await client.SendAsync(new EndSessionRequest(id, isDryRun), request.Token);
            return new EndedSessionBody(name, ephemerals.Count, ephemerals.Paths);
        }
        catch (CoordinationException e) when (Describe(e.Code, name, isDryRun) is { } failure)
        {
            throw failure;
        }
    }

    private static ConsoleException? Describe(ErrorCode? error, string session, bool isDryRun) => error switch
    {
        ErrorCode.NoAuth => ConsoleException.NeedsAdministrator("end a session"),
        ErrorCode.NoNode => new(Status404NotFound, $"The session {session} has ended."),
        ErrorCode.BadArguments => new(Status400BadRequest, $"The console itself uses the session {session}."),
        ErrorCode.OperationTimeout => new(
            Status503ServiceUnavailable, "The log does not respond." + (isDryRun ? "" : " The session may still be ended.")),
        ErrorCode.SystemError => new(Status503ServiceUnavailable, "The silo cannot write the log, so the session stays open."),
        _ => null,
    };
}
