using System.Text.Json.Nodes;
using Coordination.Client.Recipes;
using Raw = Coordination.Testing.RawProtocol;

namespace Coordination.WebConsole.Tests.Http;

/// <summary>Each test has a silo of its own, since the load of others would thin out its samples.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class TopTests
{
    [Fact]
    public async Task Top_names_the_session_with_a_fifth_of_the_requests_among_1000()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        var others = new CoordinationClient[999];
        await Parallel.ForAsync(0, others.Length, new ParallelOptions { MaxDegreeOfParallelism = 20 }, async (i, _) =>
        {
            others[i] = await console.ConnectAsync(name: $"web-{i}");
            await others[i].CreateAsync($"/web-{i}", "");
        });
        var busy = await console.ConnectAsync(name: "Poller@batch-7");
        await busy.CreateAsync("/hot", "");
        // Every fifth request, as a timer would send them.
        for (int round = 0; round < 40; round++)
        {
            await Task.WhenAll(others.Index().SelectMany(other => other.Index % 4 == 0
                ? (Task[])[other.Item.GetDataAsync($"/web-{other.Index}").AsTask(), busy.GetDataAsync("/hot").AsTask()]
                : [other.Item.GetDataAsync($"/web-{other.Index}").AsTask()]));
        }

        var run = await ToolRun.RunAsync(console.Server.HostAndPort, "top", "-o", "json");
        foreach (var report in (JsonNode[])[JsonNode.Parse(run.Text)!, (await console.Api().GetAsync("top")).Expect(200).Json])
        {
            var first = report["clients"]![0]!;
            Assert.Equal(
                ($"{busy.Session}", "Poller@batch-7", "/hot"),
                ($"{first["client"]!["session"]}", $"{first["client"]!["clientName"]}", $"{first["path"]}"));
            Assert.InRange((double)first["rates"]!["requests"]! / (double)report["total"]!["requests"]!, 0.12, 0.28);
            var path = report["paths"]![0]!;
            Assert.Equal(("/hot", $"{busy.Session}"), ($"{path["path"]}", $"{path["client"]!["session"]}"));
        }
        Assert.Matches(
            $@"ERRORS/S +SESSION .*\n.* {busy.Session} +127\.0\.0\.1:\d+ +Poller@batch-7 +/hot \(\d+ %\)\n",
            (await ToolRun.RunAsync(console.Server.HostAndPort, "top")).Text);
    }

    [Fact]
    public async Task Each_order_finds_its_own_client_and_path()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        string root = await console.CreateRootAsync();
        await using CoordinationClient producer = await console.ConnectAsync(name: "producer"),
            lister = await console.ConnectAsync(name: "lister"), watcher = await console.ConnectAsync(name: "watcher"),
            failing = await console.ConnectAsync(name: "failing");
        await producer.CreateAsync($"{root}/queue", "");
        // A list of this length is encoded after its request was counted.
        await RepeatAsync(1100, _ => producer.CreateAsync($"{root}/queue/item-", "", CreateOptions.PersistentSequential).AsTask());
        await RepeatAsync(100, _ => lister.GetChildrenAsync($"{root}/queue").AsTask());
        for (int i = 0; i < 100; i++)
        {
            await watcher.ExistsAsync($"{root}/absent", static _ => { });
            await Assert.ThrowsAsync<NoNodeException>(() => failing.GetDataAsync($"{root}/missing").AsTask());
            await Assert.ThrowsAsync<NoNodeException>(() => failing.DeleteAsync($"{root}/missing").AsTask());
        }

        using var api = console.Api();
        (string By, string Client, string Path)[] expected =
        [
            ("requests", "producer", "queue/*"), ("bytes", "lister", "queue"), ("watches", "watcher", "absent"),
            ("errors", "failing", "missing"),
        ];
        foreach (var (by, client, path) in expected)
        {
            var report = (await api.GetAsync($"top{root}?by={by}")).Expect(200).Json;
            Assert.Equal(
                (client, $"{root}/{path}"),
                ($"{report["clients"]![0]!["client"]!["clientName"]}", $"{report["paths"]![0]!["path"]}"));
        }
        Assert.Single((await api.GetAsync($"top{root}?by=errors")).Json["clients"]!.AsArray());
        Assert.Contains("requests, bytes, watches, errors", (await api.GetAsync("top?by=1")).Expect(400)["detail"]);
        (await api.GetAsync("top?limit=101")).Expect(400);
    }

    [Fact]
    public async Task Events_count_for_the_watcher_and_the_changed_path()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        string root = await console.CreateRootAsync();
        await using var watcher = await Raw.RawZooKeeperClient.ConnectAsync(console.Server.ClientEndPoint);
        await watcher.AddWatchAsync(root, Raw.AddWatchMode.PersistentRecursive);
        await console.Client.CreateAsync($"{root}/conf", "");
        await RepeatAsync(200, _ => console.Client.SetDataAsync($"{root}/conf", "x").AsTask());
        var first = (await console.Api().GetAsync($"top{root}?by=watches")).Json["clients"]![0]!;
        Assert.Equal(($"0x{watcher.SessionId:x}", $"{root}/conf"), ($"{first["client"]!["session"]}", $"{first["path"]}"));
    }

    [Fact]
    public async Task Top_shows_no_path_that_the_ACLs_forbid()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        string root = await console.CreateRootAsync();
        var closed = ConsoleUnderTest.OnlyFor(ConsoleUnderTest.DigestOf("editor"));
        await using var editor = await console.ConnectAsync("editor", name: "owner");
        await editor.CreateAsync($"{root}/vault", "", closed);
        await editor.CreateAsync($"{root}/gone", "", closed);
        await editor.CreateAsync($"{root}/again", "", closed);
        await editor.CreateAsync($"{root}/opened", "", closed);
        string[] secrets = ["vault/secret-open", "gone/secret-deleted", "again/secret-recreated", "opened/secret-past"];
        foreach (string secret in secrets)
        {
            await editor.CreateAsync($"{root}/{secret}", "");
            await RepeatAsync(100, _ => editor.GetDataAsync($"{root}/{secret}").AsTask());
        }
        await RepeatAsync(100, _ => editor.ExistsAsync($"{root}/vault/secret-missing").AsTask());
        await editor.DeleteRecursiveAsync($"{root}/gone");
        await editor.DeleteRecursiveAsync($"{root}/again");
        await editor.CreateAsync($"{root}/again", "");
        await editor.DeleteAsync($"{root}/opened/secret-past");
        await editor.SetAclAsync($"{root}/opened", [Acl.Open]);

        foreach (string url in (string[])["top?limit=100", "/top?limit=100", $"top{root}", $"top{root}/gone", $"top{root}/again"])
            Assert.DoesNotMatch("secret|vault", (await console.Api("second").GetAsync(url)).Expect(200).Text);
        Assert.Contains("may not read", (await console.Api().GetAsync("top")).Text);
        Assert.Empty((await console.Api("second").GetAsync($"top{root}/vault")).Json["clients"]!.AsArray());
        Assert.Contains("vault/secret-open", (await console.Api("editor").GetAsync($"top{root}")).Text);
        string all = (await console.Api("super").GetAsync($"top{root}?limit=100")).Text;
        Assert.All(secrets, secret => Assert.Contains(secret, all));
    }

    [Fact]
    public async Task Visitors_of_the_console_are_one_client_without_a_name()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        string root = await console.CreateRootAsync();
        using ApiClient editor = console.Api("editor"), second = console.Api("second");
        await RepeatAsync(60, i => (i % 2 == 0 ? editor : second).GetAsync($"znodes{root}"));
        var reply = await editor.GetAsync($"top{root}");
        Assert.Equal("console and HTTP API", $"{reply.Json["clients"]![0]!["client"]!["address"]}");
        Assert.DoesNotMatch("digest:(editor|second)", reply.Text);
    }

    [Fact]
    public async Task Tool_shows_clients_only_to_those_who_can_list_them()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo, "--four-letter-words", "srvr,ruok");
        var client = await console.ConnectAsync(name: "billing");
        await client.EnsurePathAsync("/app/conf");
        string server = console.Server.HostAndPort;

        var run = await ToolRun.RunAsync($"{server}/app", "top");
        Assert.Equal(0, run.ExitCode);
        Assert.Matches(@" /conf +-\n", run.Text);
        Assert.DoesNotMatch($@"billing|127\.0\.0\.1|{client.Session}", run.Text);
        Assert.Contains("Clients are left out", run.Error);
        run = await ToolRun.RunAsync(server, "top", "--digest", $"super:{ConsoleUnderTest.PasswordOf("super")}");
        Assert.Contains("billing", run.Text);
        Assert.Contains("billing", (await console.Api().GetAsync("top")).Text);
    }

    [Fact]
    public async Task Invalid_requests_get_errors_and_end_no_session()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        await using var held = await new DistributedLock(console.Client, $"{await console.CreateRootAsync()}/lock").AcquireAsync();
        await using var client = await Raw.RawZooKeeperClient.ConnectAsync(console.Server.ClientEndPoint);
        var random = new Random(34);
        for (int round = 0; round < 200; round++)
        {
            int[] numbers = random.GetItems([-1, 0, 1, 4, 101, 0x2f616263, int.MaxValue], random.Next(6));
            var reply = await client.SendAsync(
                (Raw.OperationCode)(round % 2 == 0 ? OperationCode.Top : OperationCode.EndSession), "invalid",
                writer => Array.ForEach(numbers, writer.WriteInt), static (ref _) => 0);
            Assert.Contains(
                (ErrorCode)reply.Error, (ErrorCode[])[ErrorCode.MarshallingError, ErrorCode.BadArguments, ErrorCode.NoAuth]);
        }
        Assert.False(held.LostToken.IsCancellationRequested);
    }

    private static Task RepeatAsync(int count, Func<int, Task> request) => Task.WhenAll(Enumerable.Range(0, count).Select(request));
}
