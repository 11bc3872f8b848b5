using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Jobs;

/// <summary>What a later version has added to the znodes of a job.</summary>
public sealed class UnknownPropertyTests(Servers servers) : ClientTest(servers)
{
    private const string Added = "addedLater";

    [Fact]
    public async Task Runs_and_commands_keep_unknown_properties()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        var job = new DistributedJob(client, path, CronSchedule.Parse("0 0 * * * ?"));
        var controller = new DistributedJobController(client, path);
        var hour = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 3600 * 3600);
        await job.RunTickAsync(hour.AddHours(-1), static (_, _) => Task.CompletedTask);
        await controller.PauseAsync();
        string[] znodes = [path, $"{path}/control", $"{path}/tick-record"];
        // As an instance does, it replaces the read-only children in the transaction that sets the state.
        var change = client.BeginTransaction().SetData(path, await ExtendAsync(path));
        foreach (string child in znodes[1..])
            change.Delete(child).Create(child, await ExtendAsync(child));
        await change.CommitAsync();

        await controller.ResumeAsync();
        Assert.NotNull((await ReadAsync(path))["last"]![Added]);
        await job.RunTickAsync(hour, static (_, _) => Task.CompletedTask);

        Assert.Equal(hour, (DateTimeOffset)(await ReadAsync(path))["last"]!["tick"]!);
        foreach (string znode in znodes)
            Assert.Equal("[1,2]", (await ReadAsync(znode))[Added]?.ToJsonString());
        Assert.NotNull((await ReadAsync($"{path}/tick-record"))["policy"]![Added]);

        async Task<JsonNode> ReadAsync(string znode) => JsonNode.Parse((await client.GetDataAsync(znode)).Text)!;

        async Task<byte[]> ExtendAsync(string znode)
        {
            var data = await ReadAsync(znode);
            AddToEachObject(data);
            return JsonSerializer.SerializeToUtf8Bytes(data);
        }
    }

    [Fact]
    public void Unknown_property_does_not_make_records_differ()
    {
        var dates = SchedulingJson.TryParse("""{"addedLater":1}"""u8, SchedulingJson.Default.JobDates);
        Assert.Equal([Added], dates!.Unknown.Keys);
        Assert.Equal(new JobDates(), dates);
    }

    private static void AddToEachObject(JsonNode? node)
    {
        if (node is not JsonObject properties)
            return;
        foreach (var (_, value) in properties)
            AddToEachObject(value);
        properties[Added] = new JsonArray(1, 2);
    }
}
