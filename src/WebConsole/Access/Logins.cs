using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Coordination.WebConsole.Access;

/// <summary>Identifies the user of a request: by HTTP's basic authentication, a cookie or a client certificate.</summary>
internal sealed partial class Logins(ConsoleSettings settings, ILogger logger)
{
    private const string Basic = "Basic ";
    private const int MaxLoggedName = 100;

    private readonly LoginThrottle _throttle = new();

    public LoginCookie Cookie { get; } = new(settings.Users, settings.CookieKey, settings.PathPrefix);

    /// <summary>Asks a program for basic authentication. A browser would ask for a password, and then send it with every request.
    /// </summary>
    public static void Challenge(HttpContext http)
    {
        if (!http.Request.Headers.ContainsKey("Sec-Fetch-Dest"))
            http.Response.Headers.WWWAuthenticate = "Basic realm=\"Coordination\", charset=\"UTF-8\"";
    }

    /// <returns>Null without a login.</returns>
    /// <exception cref="ConsoleException">The request has wrong credentials.</exception>
    public async ValueTask<ConsoleUser?> FindUserAsync(HttpContext http, CancellationToken cancellationToken)
    {
        if (http.Request.Headers.Authorization is not [{ } header, ..]
            || !header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            return Cookie.Read(http) ?? settings.Users.FindByCertificate(http);
        }
        byte[] bytes = new byte[header.Length];
        return Convert.TryFromBase64String(header[Basic.Length..], bytes, out int length)
            && Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is [var name, var password]
            ? await VerifyAsync(http, name, password, cancellationToken)
            : throw new ConsoleException(StatusCodes.Status401Unauthorized, "The header Authorization is invalid.");
    }

    /// <exception cref="ConsoleException">The name or the password is wrong, or was wrong too often.</exception>
    public async ValueTask<ConsoleUser> VerifyAsync(
        HttpContext http, string name, string password, CancellationToken cancellationToken)
    {
        var address = Visitor.Anonymous(http).Remote.Address;
        if (_throttle.IsBlocked(address, name))
            throw new ConsoleException(StatusCodes.Status429TooManyRequests, "Too many wrong passwords. Try again in a minute.");
        if (await settings.Users.VerifyAsync(name, password, cancellationToken) is { } user)
            return user;
        _throttle.CountFailure(address, name);
        LogFailure(logger, Printable.Line(name[..Math.Min(name.Length, MaxLoggedName)]), address);
        throw new ConsoleException(StatusCodes.Status401Unauthorized, "The user name or the password is wrong.");
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Console login of {Name} from {Address} failed: wrong name or password")]
    private static partial void LogFailure(ILogger logger, string name, IPAddress address);
}
