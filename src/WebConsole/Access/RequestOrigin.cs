using System.Net;

namespace Coordination.WebConsole.Access;

/// <summary>Finds out where a request comes from.</summary>
internal static class RequestOrigin
{
    /// <summary>Whether a program on this machine has sent the request to a loopback name, without a sign of a proxy.</summary>
    /// <remarks>After DNS rebinding, the host is the name of the other site. A proxy need not show any sign, as nginx 1.29.7 and
    /// later do not by default. So the result must never replace a login.</remarks>
    public static bool IsLoopback(HttpContext http) =>
        IPAddress.IsLoopback(Visitor.Anonymous(http).Remote.Address)
        && IsLoopbackName(http.Request.Host.Host)
        && !HttpProtocol.IsHttp10(http.Request.Protocol)
        && !http.Request.Headers.Keys.Any(IsProxyHeader);

    /// <summary>Whether a page of another origin has made a browser send a request.</summary>
    /// <remarks>Browsers send at least one of these headers with a change, and a page cannot set them. Other programs send
    /// neither.</remarks>
    public static bool IsCrossSite(HttpRequest request, bool allowsLinks)
    {
        if (allowsLinks && HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Dest"] == "document")
            return false;
        if (request.Headers["Sec-Fetch-Site"] is [var site, ..])
            return site is not ("same-origin" or "none");
        if (request.Headers.Origin is not [{ } origin, ..])
            return false;
        string? host = origin.Split("://", 2) is [_, { Length: > 0 } rest] ? rest : null;
        return host is null || !(string.Equals(host, request.Host.Value, StringComparison.OrdinalIgnoreCase)
            || string.Equals(host, request.Headers["X-Forwarded-Host"], StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Whether the browser uses TLS, possibly to a proxy.</summary>
    public static bool IsSecure(HttpRequest request) => request.IsHttps || request.Headers["X-Forwarded-Proto"] == "https";

    private static bool IsLoopbackName(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static bool IsProxyHeader(string name) =>
        name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase)
        || name.ToLowerInvariant() is "forwarded" or "via" or "x-real-ip";
}
