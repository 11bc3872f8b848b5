using Coordination.Inspection.Control;
using Coordination.WebConsole.Access;

namespace Coordination.WebConsole.Changing;

/// <summary>A link that logs in.</summary>
/// <param name="Url">The URL, with the silo's own address.</param>
internal sealed record ConsoleLinkBody(string Url);

/// <summary>Makes a link that logs in with the user's identities. The silo checks the user.</summary>
internal static class LinkMaking
{
    public static async Task<ConsoleLinkBody> SendAsync(ConsoleRequest request)
    {
        request.RequireSilo("makes links");
        // A chain of links would never end.
        if (request.Visitor.User is { Scheme: ConsoleUser.LinkScheme })
            throw new ConsoleException(StatusCodes.Status403Forbidden, "The login of a link cannot make another link.");
        var client = await request.GetClientAsync();
        try
        {
            return new ConsoleLinkBody(await client.SendAsync(new ConsoleLinkRequest(), request.Token));
        }
        catch (AccessDeniedException)
        {
            throw ConsoleException.NeedsAdministrator("make a link");
        }
    }
}
