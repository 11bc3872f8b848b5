using System.Diagnostics;

namespace Coordination.ForeignClients.Tests.Kazoo;

/// <summary>The commands of docs/operate/monitoring.md, and the script of docs/internals/storage-format.md.</summary>
public sealed class OperationsPageTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_longestRun = TimeSpan.FromMinutes(2);

    [Trait("Length", "long")]
    [Fact(Timeout = 420_000)]
    public async Task Commands_show_health_metrics_and_data()
    {
        string httpPort = $"{FreePort.Take()}";
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--http-port", httpPort] });
        var code = await DocumentationPage.ReadCodeAsync("docs/operate/monitoring.md");
        await RunPythonAsync(
            $"""
            from kazoo.client import KazooClient
            client = KazooClient("{silo.HostAndPort}")
            client.start()
            client.create("/report", b"running")
            client.stop()
            """);
        await silo.KillAsync();
        await silo.StartAgainAsync();

        string script = await DocumentationPage.ReadBlockAsync("docs/internals/storage-format.md", "import sqlite3");
        string showData = script.Replace("file:data/", $"file:{silo.DataDirectory}/", StringComparison.Ordinal);
        string data = "";
        await Wait.UntilAsync(
            async () => (data = await RunPythonAsync(showData)).Contains("/report b'running'\n", StringComparison.Ordinal),
            () => $"The checkpoint does not contain the write:\n{data}");

        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}") };
        await Readiness.ReadAfterStartAsync(http);
        string requests = code["sh"].Single().Replace("localhost:8080", $"localhost:{httpPort}", StringComparison.Ordinal);
        string responses = await RunAsync(new ProcessStartInfo("sh", ["-ec", requests]), "curl");
        Assert.StartsWith("ready\n", responses);
        Assert.Contains("\"server_stats\"", responses);
        Assert.Contains("# TYPE znode_count gauge", responses);
    }

    private async Task<string> RunPythonAsync(string program) =>
        await RunAsync(await Python.StartInfoAsync("-c", program), "python3-kazoo");

    private async Task<string> RunAsync(ProcessStartInfo program, string package)
    {
        string written = await ClientProgram.RunAsync(program, package, s_longestRun);
        output.WriteLine(written);
        return written;
    }
}
