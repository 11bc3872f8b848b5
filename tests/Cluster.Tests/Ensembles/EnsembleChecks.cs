using System.Text.Json;
using System.Text.RegularExpressions;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>What the tests of ensembles share.</summary>
internal static class EnsembleChecks
{
    /// <summary>Silos with the minimum log retention. The founder keeps its log for the verification of a load.</summary>
    public static ClusterOptions TrimmingExceptFounder { get; } =
        ClusterOptions.LongTimeouts with { Arguments = static silo => silo == 0 ? [] : ["--log-retention", "1"] };

    public static async Task<(int ExitCode, string Output)> RunToolAsync(params string[] arguments)
    {
        var run = await ToolRun.RunAsync(servers: "", arguments);
        return (run.ExitCode, run.Text + run.Error);
    }

    /// <summary>Runs <c>coordination ensemble</c> with a silo, and checks its exit code.</summary>
    public static async Task<string> OperateAsync(this EnsembleCluster ensemble, int silo, int exitCode, params string[] arguments)
    {
        var result = await RunToolAsync(["ensemble", .. arguments, "--servers", ensemble.Silos[silo].HostAndPort]);
        Assert.True(result.ExitCode == exitCode, $"{result}{ensemble.Output}");
        return result.Output;
    }

    /// <summary>Runs the <c>coordination ensemble replace</c> that follows a text in the output of a server, with a silo.</summary>
    public static Task ReplaceAsAdvisedAsync(this EnsembleCluster ensemble, int silo, string output, string text)
    {
        var advice = Regex.Match(output, $"{Regex.Escape(text)}.*?'coordination ensemble (replace.*?)'");
        Assert.True(advice.Success, output);
        return ensemble.OperateAsync(silo, 0, advice.Groups[1].Value.Split(' '));
    }

    /// <summary>Gives a server another version and an empty folder, as in the rollback of docs/operate/upgrading.md.</summary>
    public static async Task ReplaceFolderAsync(this EnsembleCluster ensemble, int index, SiloVersion version)
    {
        await ensemble.BeginReplacementAsync(index, version);
        await ensemble.HealthyRolesAsync((index + 1) % ensemble.Silos.Count);
        await ensemble.Silos[index].WaitUntilStartedAsync();
    }

    /// <summary>Like <see cref="ReplaceFolderAsync"/>, but does not wait until the server has received the data.</summary>
    public static async Task BeginReplacementAsync(this EnsembleCluster ensemble, int index, SiloVersion version)
    {
        var silo = ensemble.Silos[index];
        int other = (index + 1) % ensemble.Silos.Count;
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        Directory.Move(silo.DataDirectory, ensemble.PathOf($"aside{index}"));
        silo.Version = version;
        silo.LaunchAgain();
        await silo.ExpectOutputAsync("had another data folder");
        await ensemble.OperateAsync(other, 0, "replace", $"{index + 1}");
    }

    /// <summary>Waits until the status has no problems, and returns the roles by server id.</summary>
    public static async Task<Dictionary<int, string>> HealthyRolesAsync(this EnsembleCluster ensemble, int silo)
    {
        (int ExitCode, string Output) status = (0, "");
        string[] command = ["ensemble", "status", "-o", "json", "--servers", ensemble.Silos[silo].HostAndPort];
        await Wait.UntilAsync(
            async () =>
            {
                // Each run of the tool takes CPU time from the servers that it waits for.
                if (status.ExitCode != 0)
                    await Task.Delay(TimeSpan.FromSeconds(1));
                return (status = await RunToolAsync(command)).ExitCode == 0;
            },
            () => status.Output + ensemble.Output);
        using var json = JsonDocument.Parse(status.Output);
        return json.RootElement.GetProperty("servers").EnumerateArray()
            .ToDictionary(
                static server => server.GetProperty("id").GetInt32(), static server => server.GetProperty("role").GetString()!);
    }

    /// <summary>Starts another process on the folder of a stopped silo, with another <c>--ensemble</c>.</summary>
    public static SiloProcess LaunchWithList(this EnsembleCluster ensemble, int silo, string servers) => SiloProcess.Launch(new()
    {
        DataDirectory = ensemble.FolderOf(silo),
        UsesDefaultPorts = true,
        Arguments =
        [
            "--ensemble", servers, "--server-id", $"{silo + 1}", "--ensemble-secret-file", ensemble.SecretFile,
            "--cluster", ensemble.Options.Name,
            .. ensemble.Options.ElectionTimeout is { } time ? ["--election-timeout", $"{time.TotalMilliseconds}"] : (string[])[],
        ],
    });

    /// <summary>Waits until <c>coordination status</c> shows a cause and a text.</summary>
    public static async Task ExpectFindingAsync(this SiloProcess silo, string cause, string text, params string[] options)
    {
        string status = "";
        await Wait.UntilAsync(
            async () =>
            {
                status = (await RunToolAsync(["status", "--servers", silo.HostAndPort, .. options])).Output;
                return status.Contains(cause) && status.Contains(text);
            },
            () => status);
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
