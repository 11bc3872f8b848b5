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

    /// <returns>Null without a login.</returns>
    /// <exception cref="ConsoleException">The request has wrong credentials.</exception>
    public async ValueTask<ConsoleUser?> FindUserAsync(ConsoleRequest request)
    {
        if (request.Http.Request.Headers.Authorization is not [{ } header, ..]
            || !header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            return Cookie.Read(request.Http) ?? settings.Users.FindByCertificate(request.Http);
        }
        byte[] bytes = new byte[header.Length];
        return Convert.TryFromBase64String(header[Basic.Length..], bytes, out int length)
            && Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is [var name, var password]
            ? await VerifyAsync(request, name, password)
            : throw new ConsoleException(StatusCodes.Status401Unauthorized, "The header Authorization is invalid.");
    }

    /// <exception cref="ConsoleException">The name or the password is wrong, or was wrong too often.</exception>
    public async ValueTask<ConsoleUser> VerifyAsync(ConsoleRequest request, string name, string password)
    {
        var address = request.Visitor.Remote.Address;
        if (_throttle.IsBlocked(address, name))
            throw new ConsoleException(StatusCodes.Status429TooManyRequests, "Too many wrong passwords. Try again in a minute.");
        if (await settings.Users.VerifyAsync(name, password, request.Token) is { } user)
            return user;
        _throttle.CountFailure(address, name);
        LogFailure(logger, Printable.Line(name[..Math.Min(name.Length, MaxLoggedName)]), address);
        throw new ConsoleException(StatusCodes.Status401Unauthorized, "The user name or the password is wrong.");
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Console login of {Name} from {Address} failed: wrong name or password")]
    private static partial void LogFailure(ILogger logger, string name, IPAddress address);
}
