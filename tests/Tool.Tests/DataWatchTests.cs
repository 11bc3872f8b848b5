using System.Buffers.Binary;
using System.Net;
using System.Text.Json;
using Coordination.Testing.RawProtocol;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class DataWatchTests(Servers servers)
{
    private volatile bool _hasRejected;

    [Fact]
    public async Task Watch_prints_changes_with_data_without_persistent_watches()
    {
        await using var oldServer = new RequestRelay(servers[ServerKind.ZooKeeper], RejectPersistentWatches);
        await ExpectChangesWithDataAsync(servers[ServerKind.ZooKeeper], oldServer.Address, "/watched-old");
        Assert.True(_hasRejected);
    }

    /// <summary>Creates znodes on a server, which the tool watches through another address or the same.</summary>
    internal static async Task ExpectChangesWithDataAsync(string server, string watched, string root)
    {
        await using var client = await DataTesting.ConnectAsync(server);
        Assert.True((await client.CreateAsync(root, [])).IsOk);
        Assert.True((await client.CreateAsync($"{root}/deep", [])).IsOk);

        var json = ToolRun.RunAsync(watched, "watch", root, "--count", "2", "--output", "json");
        var text = ToolRun.RunAsync(watched, "watch", root, "--count", "1");
        // The watches are set at some time after the start.
        for (int i = 0; !json.IsCompleted || !text.IsCompleted; i++)
        {
            Assert.True((await client.CreateAsync($"{root}/deep/{i}", "ne\u202ew"u8.ToArray())).IsOk);
            await Task.Delay(100);
        }
        Assert.Equal(0, (await json).ExitCode);
        string[] lines = (await json).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(2, lines.Length);
        foreach (string line in lines)
        {
            var change = JsonDocument.Parse(line).RootElement;
            Assert.Equal("create", change.GetProperty("change").GetString());
            Assert.StartsWith($"{root}/deep/", change.GetProperty("path").GetString());
            Assert.Equal("ne\u202ew", change.GetProperty("data").GetProperty("text").GetString());
        }
        Assert.Matches($@"^\S+Z create {root}/deep/\d+\n  \+ ne\\u\{{202e\}}w\n$", (await text).Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Watch_prints_updates_and_deletions(bool isOld)
    {
        string root = isOld ? "/changed-old" : "/changed";
        await using var oldServer = new RequestRelay(servers[ServerKind.ZooKeeper], RejectPersistentWatches);
        await using var client = await RawZooKeeperClient.ConnectAsync(IPEndPoint.Parse(servers[ServerKind.ZooKeeper]));
        Assert.True((await client.CreateAsync(root, [])).IsOk);
        foreach (string change in new[] { "update", "delete" })
        {
            var watch = ToolRun.RunAsync(isOld ? oldServer.Address : servers[ServerKind.ZooKeeper], "watch", root, "--count", "2");
            for (int i = 0; !watch.IsCompleted; i++)
            {
                if (change == "update")
                    Assert.True((await client.SetDataAsync(root, "x"u8.ToArray())).IsOk);
                else if (i % 2 == 0)
                    Assert.True((await client.CreateAsync($"{root}/x", [])).IsOk);
                else
                    Assert.True((await client.DeleteAsync($"{root}/x")).IsOk);
                await Task.Delay(150);
            }
            Assert.Contains($"Z {change} {root}", (await watch).Text);
            await client.DeleteAsync($"{root}/x");
        }
    }

    [Fact]
    public async Task Watch_reports_history_that_a_silo_has_lost()
    {
        // The silo lacks the history after a zxid that it has not reached.
        await using var relay = new RequestRelay(servers[ServerKind.Silo], request =>
        {
            if (request.Operation == OperationCode.WatchFrom)
                BinaryPrimitives.WriteInt64BigEndian(request.Frame.AsSpan(^sizeof(long)..), long.MaxValue);
            return Task.CompletedTask;
        });
        await using var client = await RawZooKeeperClient.ConnectAsync(IPEndPoint.Parse(servers[ServerKind.Silo]));
        Assert.True((await client.CreateAsync("/forgotten", [])).IsOk);
        var watch = ToolRun.RunAsync(relay.Address, "watch", "/forgotten", "--count", "1", "--output", "json");
        while (!watch.IsCompleted)
        {
            Assert.True((await client.SetDataAsync("/forgotten", [])).IsOk);
            await Task.Delay(100);
        }
        string[] lines = (await watch).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var changes = lines.Select(static line => JsonDocument.Parse(line).RootElement.GetProperty("change").GetString()!);
        Assert.Equal(["lost", "update"], changes);
    }

    // ZooKeeper 3.5 does not know persistent watches.
    private Task RejectPersistentWatches(RequestRelay.Request request)
    {
        if (request.Operation == OperationCode.AddWatch)
        {
            request.MakeUnknown();
            _hasRejected = true;
        }
        return Task.CompletedTask;
    }
}
