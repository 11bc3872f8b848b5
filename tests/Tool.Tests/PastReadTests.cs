using System.Text.Json;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;
using static Coordination.Tool.Tests.PastTesting;

namespace Coordination.Tool.Tests;

/// <summary><c>history</c>, <c>get --at</c>, <c>watch --from</c>, and durations.</summary>
[Trait("Length", "long")]
public sealed class PastReadTests(Servers servers)
{
    private const OperationCode History = (OperationCode)7012;

    private string Silo => servers[ServerKind.Silo];

    [Fact]
    public async Task History_prints_and_filters_changes()
    {
        await CreateAsync(Silo, "/past", "/past/a", "/past/b");
        string mark = await MarkAsync(Silo);
        await RunAsync(0, Silo, ["set", "/past/a", "ne\u202ew", .. Alice]);
        await using (var worker = await ConnectAsync(Silo))
            Assert.True((await worker.CreateAsync("/past/lock", [], CreateMode.Ephemeral)).IsOk);
        await DeleteAsync(Silo, "/past/b");

        Assert.Matches(
            @"^\S+Z update /past/a\n  zxid 0x\w+, by session 0x\w+ of digest:alice from 127.0.0.1, which calls itself \S+\n"
            + @"  - a\n  \+ ne\\u\{202e\}w\n$",
            (await RunAsync(0, Silo, "history", "/past", "--since", "10m", "--client", "ALICE")).Text);
        Assert.Equal(["delete /b", "update /a"], await ListAsync($"{Silo}/past", "--since", mark));
        Assert.Equal(["create /past/b", "create /past/a", "create /past"], await ListAsync(Silo, "/past", "--until", mark));
        Assert.Equal(["create /past/lock"], await ListAsync(Silo, "/past", "-e", "--change", "create,acl", "--search", "LOCK"));
        Assert.Equal(["delete /past/b", "update /past/a", "create /past"], await ListAsync(Silo, "/past", "--group"));
        var limited = await RunAsync(0, Silo, "history", "/past", "--limit", "1");
        Assert.Matches(@"^\S+Z delete /past/b\n.*\n  - b\n$", limited.Text);
        Assert.Contains("There are older changes", limited.Error);
        var soon = DateTime.UtcNow.AddMinutes(5);
        var empty = await RunAsync(0, Silo, "history", "/past", "--until", $"{soon:HH:mm}", "-o", "json");
        Assert.Equal("[]", empty.Text.Trim());
        Assert.Contains($"No change matches until {soon.AddDays(-1):yyyy-MM-dd'T'HH:mm}:00.000Z (UTC)", empty.Error);
    }

    [Fact]
    public async Task Get_and_watch_begin_at_a_time_or_a_zxid()
    {
        await CreateAsync(Silo, "/at");
        string mark = await MarkAsync(Silo);
        long written;
        await using (var client = await ConnectAsync(Silo))
            written = (await client.SetDataAsync("/at", "second"u8.ToArray())).Value.Mtime;
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > written + 1);
        string time = $"{DateTimeOffset.FromUnixTimeMilliseconds(written):O}";
        await CreateAsync(Silo, "/at/later");
        await DeleteTreeAsync(Silo, "/at");

        Assert.Equal("second", (await RunAsync(0, Silo, "get", "/at", "--at", time)).Text);
        var json = JsonDocument.Parse((await RunAsync(0, Silo, "get", "/at", "--at", mark, "-o", "json")).Text).RootElement;
        Assert.Equal(("at", mark), (json.GetProperty("text").GetString(), json.GetProperty("zxid").GetString()));
        Assert.Contains("did not exist at", (await RunAsync(3, Silo, "get", "/at/later", "--at", mark)).Error);
        Assert.Contains("does not reach back to 2001", (await RunAsync(4, Silo, "get", "/at", "--at", "2001-01-01")).Error);
        Assert.Contains("there is no zxid", (await RunAsync(4, Silo, "get", "/at", "--at", "0x7fffffffffffffff")).Error);
        Assert.Matches(
            @"^\S+Z update /at\n  - at\n  \+ second\n\S+Z create /at/later\n",
            (await RunAsync(0, Silo, "watch", "/at", "--from", time, "--count", "2")).Text);
        Assert.Contains("Z create /at\n", (await RunAsync(0, Silo, "watch", "/at", "--from", "2 days ago", "--count", "1")).Text);
    }

    [Fact]
    public async Task Past_shows_nothing_that_the_ACLs_forbid()
    {
        await CreateAsync(Silo, "/vault");
        await RunAsync(
            0, Silo, ["txn", "create /vault/key top-secret --acl auth::cdrwa", "create /vault/closed top-secret", .. Alice]);
        string mark = await MarkAsync(Silo);
        await RunAsync(0, Silo, ["acl", "/vault/closed", "auth::cdrwa", .. Alice]);
        await RunAsync(0, Silo, ["rm", "-r", "/vault", "--yes", .. Alice]);

        ToolRun[] runs =
        [
            await RunAsync(0, Silo, "history", "/vault"),
            await RunAsync(0, Silo, "history", "/vault", "--group"),
            await RunAsync(5, Silo, "undo", "/vault", "--to", mark, "--dry-run"),
            await RunAsync(5, Silo, "undo", "/vault", "--to", mark, "--yes"),
        ];
        Assert.All(runs, static run => Assert.DoesNotMatch("top-secret|key|closed|descendants", run.Text + run.Error));
        Assert.Contains("ACLs hide them from you", runs[^1].Error);
        Assert.Equal("", await ReadAsync(Silo, "/vault"));
        Assert.Equal(
            (await RunAsync(3, Silo, "get", "/vault/never", "--at", mark)).Error.Replace("never", "key"),
            (await RunAsync(3, Silo, "get", "/vault/key", "--at", mark)).Error);
        Assert.Empty((await RunAsync(5, Silo, "get", "/vault/closed", "--at", mark)).Text);
        Assert.Equal("top-secret", (await RunAsync(0, Silo, ["get", "/vault/key", "--at", mark, .. Alice])).Text);
    }

    [Theory]
    [InlineData("history /")]
    [InlineData("get / --at 10m")]
    [InlineData("watch / --from 10m")]
    [InlineData("undo /a --to 10m --yes")]
    public async Task ZooKeeper_has_no_log_to_read(string command) => Assert.Contains(
        "needs the log of a silo, which Apache ZooKeeper does not offer",
        (await RunAsync(4, servers[ServerKind.ZooKeeper], command.Split(' '))).Error);

    [Fact]
    public async Task Earlier_silo_is_named_as_the_cause()
    {
        await using var old = new RequestRelay(Silo, static request =>
        {
            if (request.Operation == History)
                request.MakeUnknown();
            return Task.CompletedTask;
        });
        Assert.Contains("history needs a later version of the silo", (await RunAsync(4, old.Address, "history")).Error);
    }

    [Theory]
    [InlineData("\"Limit\":101", "\"Limit\":-11", "the limit must be between")]
    [InlineData("{\"Point\"", "[\"Point\"", "the request is invalid")]
    [InlineData("\"Changes\"", "\"Chances\"", "needs a later version")]
    [InlineData("\"Path\":\"/\"", "\"Path\":\"x\"", "not a valid path")]
    public async Task Silo_rejects_an_invalid_search(string sent, string received, string message)
    {
        await using var relay = new RequestRelay(Silo, request =>
        {
            if (request.Frame.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(sent)) is >= 0 and var start)
                System.Text.Encoding.UTF8.GetBytes(received).CopyTo(request.Frame, start);
            return Task.CompletedTask;
        });
        Assert.Contains(message, (await RunAsync(1, relay.Address, "history")).Error);
    }

    [Fact]
    public async Task Options_accept_durations_with_units()
    {
        await using var silo = await BackupSilo.StartAsync("--max-session-timeout", "1m30s");
        await CreateAsync(silo.ConnectionString, "/recent");
        var found = await RunAsync(0, silo.ConnectionString, "find", "/", "--modified-within", "10m", "--timeout", "1 minute");
        Assert.Contains("/recent\n", found.Text);
        Assert.DoesNotContain("/zookeeper/quota", found.Text);
        await RunAsync(0, silo.ConnectionString, "lock", "/lock", "--wait", "1h30m", "--grace", "500ms", "--", "true");
    }
}
