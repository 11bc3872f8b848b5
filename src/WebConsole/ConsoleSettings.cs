using Coordination.WebConsole.Access;

namespace Coordination.WebConsole;

/// <summary>How the program that contains the console configures it.</summary>
/// <param name="Users">The users who can log in.</param>
/// <param name="CookieKey">Signs logins. Consoles with the same key accept each other's logins.</param>
internal sealed record ConsoleSettings(IUserDirectory Users, ReadOnlyMemory<byte> CookieKey)
{
    /// <summary>Whether requests other than loopback requests are served.</summary>
    public bool AllowsRemote { get; init; }

    /// <summary>Whether the requests that are served may read without a login.</summary>
    public bool AllowsAnonymousRead { get; init; }

    public PathPrefix PathPrefix { get; init; } = PathPrefix.None;

    /// <summary>Serves Orleans' dashboard at /orleans; null if it is disabled.</summary>
    public RequestDelegate? OrleansDashboard { get; init; }
}
