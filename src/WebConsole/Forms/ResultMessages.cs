using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Coordination.WebConsole.Access;

namespace Coordination.WebConsole.Forms;

/// <summary>Passes the result of a form to the next page, which another silo may serve. The message is in a cookie, which that page
/// deletes, so a reload or the Back button does not show it again. The URL has its signature, so no other tab takes it.</summary>
internal sealed class ResultMessages(ReadOnlyMemory<byte> key, PathPrefix prefix)
{
    public const string Parameter = "done";

    private const string CookiePrefix = "coordination-result-";
    private const int SignatureLength = 16;
    private const int MaxLength = 400;

    // A browser that abandons the redirection must not keep the cookie.
    private static readonly TimeSpan _lifetime = TimeSpan.FromMinutes(2);

    public void Redirect(HttpContext http, string url, string message)
    {
        string text = string.Concat(message.EnumerateRunes().Take(MaxLength));
        text += text.Length < message.Length ? "…" : "";
        string value = $"{Guid.NewGuid():n}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text))}";
        string signature = Sign(value);
        var options = LoginCookie.OptionsOf(http, prefix);
        options.MaxAge = _lifetime;
        http.Response.Cookies.Append(CookiePrefix + signature, value, options);
        http.Response.SeeOther($"{url}{(url.Contains('?') ? '&' : '?')}{Parameter}={signature}");
    }

    /// <returns>Null if the request has no valid message.</returns>
    public string? Take(ConsoleRequest request)
    {
        string signature = request.Query(Parameter);
        if (request.Http.Request.Cookies[CookiePrefix + signature] is not { } value)
            return null;
        if (!IUserDirectory.AreEqual(signature, Sign(value)))
            return null;
        request.Http.Response.Cookies.Delete(CookiePrefix + signature, LoginCookie.OptionsOf(request.Http, prefix));
        return Encoding.UTF8.GetString(Base64Url.DecodeFromChars(value.AsSpan(value.IndexOf('.') + 1)));
    }

    private string Sign(string text) => Convert.ToHexStringLower(
        HMACSHA256.HashData(HMACSHA256.HashData(key.Span, "console message"u8), Encoding.UTF8.GetBytes(text)))[..SignatureLength];
}
