using Coordination.Hosting.Activity;
using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.WebConsole;
using Coordination.WebConsole.Access;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Control;

namespace Coordination.Hosting.Http;

/// <summary>What the visitor of a command of the AdminServer may do.</summary>
/// <param name="MaySee">Whether a listing includes a path.</param>
/// <param name="Rejection">The status and the reason if the command must not run.</param>
internal sealed record AdminAccess(Func<string, bool> MaySee, (int Status, string Error)? Rejection = null)
{
    public static AdminAccess WithoutPaths { get; } = new(static _ => false);
}

/// <summary>Applies the logins of the console and the ACLs to the commands that list paths or reset statistics.</summary>
internal sealed class AdminVisitors(ConsoleHost console, FrontendOptions frontend, Administrators administrators, Replica replica)
{
    // All other commands ignore logins, so that a monitor with wrong credentials still works.
    public ValueTask<AdminAccess> AuthorizeAsync(HttpContext http, string command) => command switch
    {
        "dump" or "watches" or "watches_by_path" => IdentifyAsync(http, isReset: false),
        "stat_reset" or "connection_stat_reset" or "observer_connection_stat_reset" => IdentifyAsync(http, isReset: true),
        _ => new(AdminAccess.WithoutPaths),
    };

    private static AdminAccess Reject(HttpContext http, int status, string error)
    {
        if (status == StatusCodes.Status401Unauthorized)
            Logins.Challenge(http);
        return AdminAccess.WithoutPaths with { Rejection = (status, error) };
    }

    private async ValueTask<AdminAccess> IdentifyAsync(HttpContext http, bool isReset)
    {
        ConsoleUser? user;
        try
        {
            user = await console.FindUserAsync(http);
        }
        catch (ConsoleException wrong)
        {
            return Reject(http, wrong.Status, wrong.Message);
        }
        Identity[] identities =
        [
            .. ConnectionAuthentication.InitialIdentities(frontend.Authentication, Visitor.Anonymous(http).Remote.Address),
            .. user?.Identities ?? [],
        ];
        if (isReset)
            return AuthorizeReset(http, user, identities);
        // Such a client could not list any znode.
        return frontend.Authentication.RequiresLogin(identities)
            ? AdminAccess.WithoutPaths
            : new AdminAccess(new VisiblePaths(replica, "/", identities).Contains);
    }

    private AdminAccess AuthorizeReset(HttpContext http, ConsoleUser? user, Identity[] identities)
    {
        const string Needed = "A reset needs the login of an administrator, such as the superuser";
        if (user is null)
            return Reject(http, StatusCodes.Status401Unauthorized, Needed);
        // A reset is a GET, so a browser also sends the cookie for a link on another site.
        if (RequestOrigin.IsCrossSite(http.Request, allowsLinks: false))
            return Reject(http, StatusCodes.Status403Forbidden, "The request comes from another web site");
        return user.IsReadOnly || !administrators.Include(identities)
            ? Reject(http, StatusCodes.Status403Forbidden, Needed)
            : AdminAccess.WithoutPaths;
    }
}
