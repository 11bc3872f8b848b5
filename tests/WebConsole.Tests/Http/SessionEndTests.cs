using System.Text.Json.Nodes;
using Coordination.Client.Recipes;
using Raw = Coordination.Testing.RawProtocol;

namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
public sealed class SessionEndTests(SharedServers servers)
{
    [Theory]
    [AllModes]
    [Trait("Length", "long")]
    public async Task Administrator_finds_and_ends_a_session_of_another_silo(ClusterMode mode)
    {
        using var folder = new TemporaryDirectory();
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with
        {
            Silos = mode switch { ClusterMode.Standalone => 1, ClusterMode.Ensemble => 3, _ => 2 },
            NeedsNewProcesses = true,
            Arguments = silo =>
                ["--http-port", $"{ports[silo]}", "--audit-enable", "true", "--audit-file", folder.Combine($"audit-{silo}")],
        });
        using var api = new ApiClient(new Uri($"http://localhost:{ports[0]}"), "local", cluster.Silos[0].LocalLogin.Split(':')[1]);
        await using var holder = await cluster.ConnectAsync(cluster.Silos.Count - 1);
        await using var waiter = await cluster.ConnectAsync(0);
        string id = $"0x{holder.SessionId:x}";
        await holder.CreateAsync("/lock", null);
        string znode = (await holder.CreateAsync("/lock/lock-", null, Raw.CreateMode.EphemeralSequential)).Value;
        await waiter.SyncAsync("/");
        Assert.True((await waiter.ExistsAsync(znode, watch: true)).IsOk);

        // The silos can ask each other once Orleans has started.
        JsonNode top = null!;
        await Wait.UntilAsync(
            async () =>
            {
                await Task.WhenAll(holder.GetDataAsync("/lock"), holder.GetDataAsync("/lock"), waiter.GetDataAsync("/lock"));
                top = (await api.GetAsync("top/lock")).Expect(200).Json;
                return top["notes"]!.AsArray().Count == 0 && top["clients"]!.AsArray().Count == 2;
            },
            () => top.ToString());
        Assert.Equal(
            [(id, cluster.Silos[^1].HostAndPort), ($"0x{waiter.SessionId:x}", cluster.Silos[0].HostAndPort)],
            top["clients"]!.AsArray().Select(static row => ($"{row!["client"]!["session"]}", $"{row["client"]!["server"]}")));

        Assert.Equal(znode, $"{(await api.SendAsync("DELETE", $"sessions?id={id}")).Expect(200).Json["paths"]![0]}");

        Assert.Equal(znode, (await waiter.NextNotificationAsync(Wait.Timeout)).Path);
        await Wait.ForAsync(holder.Ended);
        await Assert.ThrowsAsync<Raw.SessionExpiredException>(() => cluster.MoveAsync(holder, cluster.Silos.Count - 1));
        (await api.SendAsync("DELETE", $"sessions?id={id}")).Expect(404);
        string line = $"local\tip=127.0.0.1\toperation=endSession\tended_session={id}\tresult=success";
        await Wait.UntilAsync(() => File.ReadAllText(folder.Combine("audit-0")).Contains(line), () => $"no audit line {line}");

        if (!mode.HasDatabase)
            return;
        cluster.Silos[1].Pause();
        Assert.Contains("Only 1 of 2 silos", (await api.GetAsync("top")).Expect(200).Text);
        cluster.Silos[1].Continue();
    }

    [Fact]
    public async Task Only_the_superuser_ends_a_session_if_there_is_one()
    {
        var console = await servers.GetAsync();
        await using var client = await console.ConnectAsync("editor");
        var held = await new DistributedLock(client, $"{await console.CreateRootAsync()}/lock").AcquireAsync();
        string id = $"{client.Session}", url = $"sessions?id={id}", page = $"/session/end?id={id}";
        foreach (var (user, status) in ((string?, int)[])[(null, 401), ("viewer", 403), ("editor", 403)])
        {
            using var api = console.Api(user);
            (await api.SendAsync("DELETE", url)).Expect(status);
            (await api.GetAsync(page)).Expect(status);
            (await api.SendAsync("POST", page, ApiClient.Form(("confirm", "true")))).Expect(status);
        }
        using var super = console.Api("super");
        (await super.SendAsync("DELETE", url, null, "Origin: http://other.example")).Expect(403);
        (await super.SendAsync("DELETE", "sessions?id=x")).Expect(400);
        Assert.Equal("1", (await super.SendAsync("DELETE", $"{url}&dryRun=true")).Expect(200)["ephemerals"]);
        Assert.Contains("holds the lock", (await super.SendAsync("POST", page, ApiClient.Form())).Expect(200).Text);
        await client.SyncAsync("/");
        Assert.Equal(id, $"{client.Session}");
        Assert.False(held.LostToken.IsCancellationRequested);

        (await super.SendAsync("DELETE", url)).Expect(200);
        await Wait.UntilAsync(() => held.LostToken.IsCancellationRequested);
        await console.Server.ExpectOutputAsync($"editor\tip=127.0.0.1\toperation=endSession\tended_session={id}\tresult=failure");
        await console.Server.ExpectOutputAsync($"super\tip=127.0.0.1\toperation=endSession\tended_session={id}\tresult=success");
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Local_user_is_an_administrator_only_by_the_ACL_of_the_config()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Combine("users"), $"editor:{ConsoleUnderTest.PasswordOf("editor")}");
        int port = FreePort.Take();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            NeedsNewProcess = true,
            Arguments = ["--http-port", $"{port}", "--console-users-file", folder.Combine("users")],
        });
        using var api = new ApiClient(new Uri($"http://localhost:{port}"), "editor");
        await using var client = await Raw.RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        await client.AuthenticateAsync("digest", "owner:secret");
        await client.CreateAsync("/open", null, Raw.CreateMode.Ephemeral);
        await client.CreateAsync("/secret", null, Raw.CreateMode.Ephemeral, Raw.AclEntry.CreatorAll);
        string url = $"sessions?id=0x{client.SessionId:x}";

        (await api.SendAsync("DELETE", url)).Expect(403);
        await using var super = await Raw.RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await super.AuthenticateAsync("digest", silo.LocalLogin);
        Raw.AclEntry editor = new(Raw.Permissions.All, "digest", ConsoleUnderTest.DigestOf("editor").Id);
        Assert.True((await super.SetAclAsync("/zookeeper/config", [editor])).IsOk);
        var ended = (await api.SendAsync("DELETE", url)).Expect(200);
        Assert.Equal(("2", """["/open"]"""), (ended["ephemerals"], ended.Json["paths"]!.ToJsonString()));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Tool_lists_what_the_session_holds_and_asks()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync(), server = console.Server.HostAndPort;
        await using var client = await console.ConnectAsync();
        var held = await new DistributedLock(client, $"{root}/lock").AcquireAsync();
        string id = $"{client.Session}", digest = $"--digest=super:{ConsoleUnderTest.PasswordOf("super")}";

        Assert.Equal(5, (await ToolRun.RunAsync(server, "end-session", id, "--yes")).ExitCode);
        await console.Server.ExpectOutputAsync($"operation=endSession\tended_session={id}\tresult=failure");
        Assert.Equal(2, (await ToolRun.RunAsync(server, "end-session", id, digest)).ExitCode);
        Assert.Contains("not a session id", (await ToolRun.RunAsync(server, "end-session", "/lock", "--yes")).Error);
        Assert.Equal(
            $"holds the lock {root}/lock\n", (await ToolRun.RunAsync(server, "end-session", id, digest, "--dry-run")).Text);
        var run = await ToolRun.RunInTerminalAsync(server, "n\\n", $"coordination end-session {id} {digest}");
        Assert.Matches($@"(?s)holds the lock {root}/lock.*End the session {id}\?.*nothing was changed", run.Text);
        await client.SyncAsync("/");
        Assert.False(held.LostToken.IsCancellationRequested);

        run = await ToolRun.RunAsync(server, "end-session", id, digest, "--yes", "-o", "json");
        Assert.True((bool)JsonNode.Parse(run.Text)!["isEnded"]!);
        await Wait.UntilAsync(() => held.LostToken.IsCancellationRequested);
        Assert.Equal(3, (await ToolRun.RunAsync(server, "end-session", id, digest, "--yes")).ExitCode);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Apache_ZooKeeper_is_reported_as_unsupported()
    {
        var console = await servers.GetAsync(ServerKind.ZooKeeper);
        foreach (string[] command in (string[][])[["top"], ["end-session", "0x1", "--yes"]])
        {
            var run = await ToolRun.RunAsync(console.Server.HostAndPort, command);
            Assert.Equal((4, true), (run.ExitCode, run.Error.Contains("the server is no silo")));
        }
        Assert.Contains("console of a silo", (await console.Api().GetAsync("top")).Expect(404)["detail"]);
        (await console.Api("editor").SendAsync("DELETE", "sessions?id=0x1")).Expect(404);
        Assert.DoesNotMatch("/top|/session/end", (await console.Api().GetAsync($"/session?id={console.Client.Session}")).Text);
    }
}
