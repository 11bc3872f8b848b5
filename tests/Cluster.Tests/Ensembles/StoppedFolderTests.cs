using System.Text.Json.Nodes;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>The commands that read stored data, on the folders of killed servers.</summary>
[Trait("Length", "long")]
public sealed class StoppedFolderTests
{
    private const string Warning = "acknowledged writes can be missing";

    [Fact]
    public async Task Majority_keeps_writes_and_sessions_and_a_minority_ends_the_sessions()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        var (first, behind) = (ensemble.FolderOf(0), ensemble.FolderOf(2));
        await using var holder = await ensemble.ConnectAsync(0);
        Assert.True((await holder.CreateAsync("/held", null, CreateMode.Ephemeral)).IsOk);
        await ensemble.Silos[2].ListAsync();
        string night = ensemble.PathOf("night");
        Assert.Matches("is in use by a server.*--servers", (await RunAsync(1, "backup", night, "--data-dir", first)).Error);
        Assert.False(File.Exists(night));
        await RunAsync(0, "backup", night, "--servers", ensemble.Silos[0].HostAndPort);
        Assert.Equal(0, await ensemble.Silos[2].TerminateAsync(Wait.Timeout));
        await ensemble.CreateAsync(0, "/last");
        await Task.WhenAll(ensemble.Silos.Take(2).Select(static silo => silo.KillAsync()));

        string[] export = ["migrate", "export", ensemble.PathOf("back"), "-o", "json", "--data-dir", behind];
        string[] restore = ["restore", night, "--data-dir", ensemble.PathOf("new"), "--wait", "0", "--log", behind];
        foreach (string[] command in (string[][])[export, restore, ["backup", ensemble.PathOf("new"), "--data-dir", behind]])
        {
            Assert.Matches($"1 of 3.*{Warning}.*--accept-loss", (await RunAsync(1, command)).Error);
            Assert.False(Path.Exists(ensemble.PathOf("new")) || Path.Exists(ensemble.PathOf("back")));
        }
        Assert.Contains(Warning, $"{JsonOf(await RunAsync(0, [.. export, "--dry-run", "--accept-loss"]))["warnings"]}");
        var exported = await RunAsync(0, [.. export, "--data-dir", first]);
        Assert.DoesNotContain(Warning, exported.Error);
        Assert.NotEqual(0, (int)JsonOf(exported)["sessions"]!);
        Assert.Contains("/last", File.ReadAllText(Directory.GetFiles(ensemble.PathOf("back/version-2")).Single()));
        var restored = await RunAsync(0, [.. restore, "--log", first]);
        Assert.Contains($"up to zxid {JsonOf(exported)["zxid"]}", restored.Text);

        string[] recover = ["ensemble", "recover", "-o", "json", "--data-dir", behind];
        var keeping = await RunAsync(0, [.. recover, "--data-dir", first]);
        Assert.DoesNotContain("Waiting", keeping.Error);
        var majority = JsonOf(keeping);
        Assert.Equal((first, true), ($"{majority["dataDir"]}", (bool)majority["hasAllWrites"]!));
        var session = new ConnectParameters
        {
            SessionId = holder.SessionId,
            Password = holder.Password,
            LastZxidSeen = holder.LastZxidSeen,
        };
        await using (var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = first }))
        {
            await using var returned = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint, session);
            Assert.Equal(["held", "last", "zookeeper"], (await silo.ListAsync()).Order());
        }

        Assert.True((bool)JsonOf(await RunAsync(0, [.. recover, "--keep-sessions", "--dry-run"]))["keepsSessions"]!);
        Assert.Contains(Warning, (await RunAsync(0, [.. recover, "--allow-founding", "--wait", "0"])).Error);
        string list = $"1=127.0.0.1:{FreePort.Take()},2=127.0.0.1:{FreePort.Take()}";
        await using var founder = LaunchWithoutFounding(behind, list, id: 2);
        await founder.ExpectOutputAsync("needs an answer from all participants");
        await using var empty = LaunchWithoutFounding(ensemble.PathOf("empty"), list, id: 1);
        Assert.Equal(["zookeeper"], await empty.ListAsync());
        await Assert.ThrowsAsync<SessionExpiredException>(() => RawZooKeeperClient.ConnectAsync(empty.ClientEndPoint, session));
    }

    [Fact]
    public async Task Damage_needs_an_option_and_a_standalone_start_ends_the_permit()
    {
        using var files = new TemporaryDirectory();
        var (night, target) = (files.Combine("night"), files.Combine("new"));
        await using var silo = await SiloProcess.StartAsync();
        string source = silo.DataDirectory;
        await RunAsync(0, "backup", night, "--data-dir", source);
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        foreach (string path in (string[])["/kept", "/damaged", "/later", "/last"])
            Assert.True((await client.CreateAsync(path, null)).IsOk);
        await silo.KillAsync();
        DataFiles.DamageLog(source, "/damaged");

        string[] restore = ["restore", night, "--data-dir", target, "--log", source, "--wait", "0"];
        string[][] commands = [restore, ["backup", target, "--data-dir", source], ["ensemble", "recover", "--data-dir", source]];
        foreach (string[] command in commands)
        {
            Assert.Matches("is corrupt.*--accept-loss", (await RunAsync(1, command)).Error);
            Assert.False(Path.Exists(target));
        }
        string intact = $"{target}.backup";
        await RunAsync(0, "backup", intact, "--data-dir", source, "--accept-loss");
        await RunAsync(0, "verify", intact);
        Assert.Contains(Warning, (await RunAsync(0, [.. restore, "--accept-loss", "--allow-founding"])).Error);
        Assert.True(new Storage.Folders.FoundingFile(target).IsFolderOfEnsemble());

        await using (var standalone = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = target }))
            Assert.Equal(["kept", "zookeeper"], (await standalone.ListAsync()).Order());
        await using var server = LaunchWithoutFounding(target, $"1=127.0.0.1:{FreePort.Take()}", id: 1);
        await server.ExpectOutputAsync("--no-founding forbids");
    }

    private static SiloProcess LaunchWithoutFounding(string folder, string list, int id) => SiloProcess.Launch(new SiloOptions
    {
        DataDirectory = folder,
        Arguments = ["--ensemble", list, "--server-id", $"{id}", "--no-founding", "true", "--election-timeout", "1000"],
    });

    private static JsonNode JsonOf(ToolRun run) => JsonNode.Parse(run.Text)!;

    private static async Task<ToolRun> RunAsync(int exitCode, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(servers: "", arguments);
        Assert.True(run.ExitCode == exitCode, $"{string.Join(' ', arguments)} exited with {run.ExitCode}: {run.Error}");
        return run;
    }
}
