using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.WebConsole.Access;

/// <summary>A signed cookie with the user and the end of the login. Every silo that knows the user accepts it.</summary>
internal sealed class LoginCookie(IUserDirectory users, ReadOnlyMemory<byte> key, PathPrefix prefix)
{
    private static readonly TimeSpan _lifetime = TimeSpan.FromHours(12);

    private readonly EndedLogins _ended = new();

    // Cookies ignore the port, so the consoles of different clusters on one host need different names. The name also
    // changes with the prefix, because logging out does not delete a cookie with another path.
    private string Name => field ??= $"coordination-{Sign("name" + prefix.Value)[..8]}";

    public static CookieOptions OptionsOf(HttpContext http, PathPrefix prefix) =>
        new() { HttpOnly = true, SameSite = SameSiteMode.Lax, Secure = RequestOrigin.IsSecure(http.Request), Path = prefix.Root };

    public void Set(HttpContext http, ConsoleUser user)
    {
        long end = _ended.ChooseEnd(user, (DateTimeOffset.UtcNow + _lifetime).ToUnixTimeSeconds());
        http.Response.Cookies.Append(user.IsOfOneSilo ? OwnName(http) : Name, ValueOf(user, end), Options(http));
        if (!user.IsOfOneSilo)
            DeleteOwn(http);
    }

    /// <summary>Deletes the cookies, and rejects their copies from now on.</summary>
    public void End(HttpContext http)
    {
        foreach (string name in (string[])[OwnName(http), Name])
        {
            if (Read(http.Request.Cookies[name]) is var (user, end))
                _ended.Add(user, end);
        }
        http.Response.Cookies.Delete(Name, Options(http));
        DeleteOwn(http);
    }

    /// <summary>Returns the user of a valid cookie; otherwise null.</summary>
    public ConsoleUser? Read(HttpContext http) => http.Request.Cookies.Count > 0
        ? (Read(http.Request.Cookies[OwnName(http)]) ?? Read(http.Request.Cookies[Name]))?.User
        : null;

    // The silos of a cluster can share a host. A login that only one of them knows must not replace the login at another.
    private string OwnName(HttpContext http) => $"{Name}-{http.Request.Host.Port ?? 0}";

    private void DeleteOwn(HttpContext http)
    {
        if (http.Request.Cookies.ContainsKey(OwnName(http)))
            http.Response.Cookies.Delete(OwnName(http), Options(http));
    }

    private (ConsoleUser User, long End)? Read(string? value) =>
        value?.Split('.') is [var scheme, var name, var time, _]
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long end)
        && end > DateTimeOffset.UtcNow.ToUnixTimeSeconds()
        && Base64Url.IsValid(name)
        && users.Find(scheme, Encoding.UTF8.GetString(Base64Url.DecodeFromChars(name)))
            .FirstOrDefault(user => IUserDirectory.AreEqual(value, ValueOf(user, end))) is { } found
        && !_ended.Contains(found, end)
            ? (found, end)
            : null;

    private string ValueOf(ConsoleUser user, long end)
    {
        string claim = string.Create(
            CultureInfo.InvariantCulture, $"{user.Scheme}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(user.Name))}.{end}");
        return $"{claim}.{Sign($"{claim}.{user.Password}")}";
    }

    // A silo's key also signs session tickets, so logins use a key that is derived from it.
    private string Sign(string text) => Convert.ToHexStringLower(
        HMACSHA256.HashData(HMACSHA256.HashData(key.Span, "console login"u8), Encoding.UTF8.GetBytes(text)));

    private CookieOptions Options(HttpContext http) => OptionsOf(http, prefix);
}
