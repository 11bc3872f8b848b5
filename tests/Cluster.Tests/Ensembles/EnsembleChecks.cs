using System.Diagnostics;
using System.Text.Json;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>What the tests with processes share.</summary>
internal static class EnsembleChecks
{
    /// <summary>The collection of these tests, which run one after the other.</summary>
    public const string Collection = "processes";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    /// <summary>Options with which a busy machine causes no elections and ends no leases.</summary>
    public static ClusterOptions Patient(params string[] arguments) => new()
    {
        TickTime = TimeSpan.FromSeconds(2),
        Lease = TimeSpan.FromSeconds(20),
        Arguments = _ => ["--election-timeout", "1000", .. arguments],
    };

    public static async Task EventuallyAsync(Func<Task<bool>> condition, Func<string> otherwise)
    {
        for (var waited = Stopwatch.StartNew(); !await condition(); await Task.Delay(100))
            Assert.True(waited.Elapsed < Timeout, otherwise());
    }

    public static async Task<(int ExitCode, string Output)> RunToolAsync(params string[] arguments)
    {
        var startInfo = BuiltProgram.StartInfo("src/Tool", "coordination");
        foreach (string argument in arguments)
            startInfo.ArgumentList.Add(argument);
        startInfo.RedirectStandardOutput = startInfo.RedirectStandardError = true;
        using var tool = Process.Start(startInfo)!;
        using var timeout = new CancellationTokenSource(Timeout);
        string[] output = await Task.WhenAll(
            tool.StandardOutput.ReadToEndAsync(timeout.Token), tool.StandardError.ReadToEndAsync(timeout.Token));
        await tool.WaitForExitAsync(timeout.Token);
        return (tool.ExitCode, string.Concat(output));
    }

    /// <summary>Runs <c>coordination ensemble</c> with a silo, and checks its exit code.</summary>
    public static async Task<string> OperateAsync(this EnsembleCluster ensemble, int silo, int exitCode, params string[] arguments)
    {
        var result = await RunToolAsync(["ensemble", .. arguments, "--servers", ensemble.Silos[silo].HostAndPort]);
        Assert.True(result.ExitCode == exitCode, $"{result}{ensemble.Output}");
        return result.Output;
    }

    /// <summary>Waits until the status has no problems, and returns the roles by server id.</summary>
    public static async Task<Dictionary<int, string>> HealthyRolesAsync(this EnsembleCluster ensemble, int silo)
    {
        (int ExitCode, string Output) status = (0, "");
        string[] command = ["ensemble", "status", "-o", "json", "--servers", ensemble.Silos[silo].HostAndPort];
        await EventuallyAsync(
            async () => (status = await RunToolAsync(command)).ExitCode == 0, () => status.Output + ensemble.Output);
        using var json = JsonDocument.Parse(status.Output);
        return json.RootElement.GetProperty("servers").EnumerateArray()
            .ToDictionary(
                static server => server.GetProperty("id").GetInt32(), static server => server.GetProperty("role").GetString()!);
    }

    public static async Task CreateAsync(this EnsembleCluster ensemble, int silo, string path)
    {
        await using var client = await ensemble.ConnectAsync(silo);
        Assert.Equal(path, (await client.CreateAsync(path, [1])).Value);
    }

    public static async Task<IReadOnlyList<string>> ListAsync(this SiloProcess silo, string path = "/")
    {
        await silo.WaitUntilReadyAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await client.SyncAsync(path)).IsOk);
        return (await client.GetChildrenAsync(path)).Value;
    }
}
