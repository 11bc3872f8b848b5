namespace Coordination.WebConsole.Access;

/// <summary>The headers that keep other sites from framing or reading the console, and markup in znodes from running.</summary>
internal static class SecurityHeaders
{
    private const string NoFraming = "frame-ancestors 'none'";

    public static void Add(IHeaderDictionary headers)
    {
        headers.ContentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
            + $"connect-src 'self'; form-action 'self'; base-uri 'none'; {NoFraming}";
        headers.XFrameOptions = "DENY";
        headers.XContentTypeOptions = "nosniff";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers["Referrer-Policy"] = "same-origin";
        headers.CacheControl = "no-store";
    }

    /// <summary>Orleans' dashboard has inline styles and embedded fonts.</summary>
    public static void RelaxForDashboard(IHeaderDictionary headers) =>
        headers.ContentSecurityPolicy = $"default-src 'self' 'unsafe-inline' data:; {NoFraming}";
}
