using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>Reads the HTTP pages that a server also has while its silo does not run.</summary>
internal static class HealthPages
{
    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Returns null while the port is closed.</summary>
    public static async Task<long?> ReadMetricAsync(IPEndPoint server, string name) =>
        Regex.Match(await GetAsync(server, "/metrics"), $@"\n{name} (\d+)") is { Success: true } match
            ? long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)
            : null;

    /// <summary>Returns an empty text while the port is closed, which it is when a silo starts.</summary>
    public static async Task<string> GetAsync(IPEndPoint server, string path)
    {
        try
        {
            using var response = await s_http.GetAsync($"http://{server}{path}");
            return await response.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException)
        {
            return "";
        }
    }
}
