using System.Text.Json.Nodes;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>Checks that the first two silos, which have different versions, collect the reports of the others.</summary>
/// <remarks>The checks wait, because a silo that has just started can be missing from a report.</remarks>
internal static class VersionReports
{
    internal static async Task ExpectToolAsync(ITestCluster cluster)
    {
        foreach (var silo in cluster.Silos.Take(2))
        {
            await ExpectAsync(silo, ["top", "-o", "json"], static text => !text.Contains("silos are included"));
            await ExpectAsync(silo, ["status", "--all"], text => cluster.Silos.All(other => text.Contains(other.HostAndPort)));
        }
    }

    /// <summary>The tool finds the login in the file of each silo.</summary>
    internal static async Task ExpectAdministrationAsync(ITestCluster cluster)
    {
        for (int silo = 0; silo < 2; silo++)
        {
            await using var client = await cluster.ConnectAsync(1 - silo);
            await ExpectAsync(cluster.Silos[silo], ["end-session", $"0x{client.SessionId:x}", "--yes"], static _ => true);
            await Wait.ForAsync(client.Ended);
            await ExpectAsync(cluster.Silos[silo], ["restrict", $"10.0.0.{silo}", "--block", "--for", "1m"], static _ => true);
            await ExpectAsync(cluster.Silos[silo], ["console-link"], static _ => true);
        }
    }

    internal static async Task ExpectSessionsAsync(ITestCluster cluster, int[] httpPorts)
    {
        for (int silo = 0; silo < 2; silo++)
        {
            // Only the silo of a session knows the address of its client.
            await using var client = await cluster.ConnectAsync(1 - silo);
            await ExpectAsync(httpPorts[silo], "sessions", page => page["sessions"]!.AsArray().Any(
                session => $"{session!["id"]}" == $"0x{client.SessionId:x}" && session["address"] is not null));
        }
    }

    internal static async Task ExpectServersAsync(ITestCluster cluster, int[] httpPorts)
    {
        foreach (int port in httpPorts.Take(2))
        {
            await ExpectAsync(port, "cluster", page =>
                page["servers"]!.AsArray().Count == cluster.Silos.Count && !page.ToJsonString().Contains("does not respond"));
        }
    }

    private static Task ExpectAsync(SiloProcess silo, string[] command, Func<string, bool> isComplete)
    {
        ToolRun? run = null;
        return Wait.UntilAsync(
            async () =>
            {
                run = await ToolRun.RunAsync(silo.HostAndPort, command);
                return run.ExitCode == 0 && isComplete(run.Text);
            },
            () => $"{command[0]} on {silo.HostAndPort} fails or lacks a silo: {run?.Text}{run?.Error}");
    }

    private static async Task ExpectAsync(int httpPort, string resource, Func<JsonNode, bool> isComplete)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string page = "";
        await Wait.UntilAsync(
            async () =>
            {
                using var response = await http.GetAsync($"http://127.0.0.1:{httpPort}/api/v1/{resource}");
                page = await response.Content.ReadAsStringAsync();
                return response.IsSuccessStatusCode && isComplete(JsonNode.Parse(page)!);
            },
            () => $"the resource {resource} on port {httpPort} lacks the report of a silo: {page}");
    }
}
