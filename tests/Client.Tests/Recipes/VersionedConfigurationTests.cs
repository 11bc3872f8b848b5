using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes;

/// <summary>Following a configuration, writing it with a version, and the properties that its type does not declare.</summary>
public sealed partial class VersionedConfigurationTests(Servers servers) : ClientTest(servers)
{
    private const string Pools = """{"Pools":[{"Name":"a","Cpu":1,"x":1},{"Name":"b","Cpu":1,"x":2}]}""";

    private static readonly Dictionary<string, (string Stored, Func<Plan, Plan> Change, string Expected)> s_updates = new()
    {
        ["unknown property"] = ("""{"x":[1],"Name":"a"}""", static old => old with { Name = "b" }, """{"Name":"b","x":[1]}"""),
        ["removed property"] = ("""{"Name":"a","Main":{"x":1},"x":1}""", static _ => new(), """{"x":1}"""),
        ["nested object"] = (
            """{"Main":{"Cpu":1,"x":1}}""", static old => old with { Main = new(null, 2) }, """{"Main":{"Cpu":2,"x":1}}"""),
        ["dictionary"] = (
            """{"ByName":{"a":{"Cpu":1,"x":1},"b":{"Cpu":1,"x":2}}}""",
            static old => old with { ByName = new() { ["b"] = new(null, 2), ["c"] = new(null, 1) } },
            """{"ByName":{"b":{"Cpu":2,"x":2},"c":{"Cpu":1}}}"""),
        ["removed element"] = (
            Pools, static old => old with { Pools = [old.Pools![1]] }, """{"Pools":[{"Name":"b","Cpu":1,"x":2}]}"""),
        ["moved elements"] = (
            Pools, static old => old with { Pools = [old.Pools![1], old.Pools[0]] },
            """{"Pools":[{"Name":"b","Cpu":1,"x":2},{"Name":"a","Cpu":1,"x":1}]}"""),
        ["removed and changed element"] = (
            Pools, static old => old with { Pools = [new("b", 2)] }, """{"Pools":[{"Name":"b","Cpu":2,"x":2}]}"""),
        ["removed and added element"] = (
            Pools, static old => old with { Pools = [old.Pools![1], new("c", 1)] },
            """{"Pools":[{"Name":"b","Cpu":1,"x":2},{"Name":"c","Cpu":1}]}"""),
        ["replaced element"] = (
            Pools, static old => old with { Pools = [new("c", 2), old.Pools![1]] },
            """{"Pools":[{"Name":"c","Cpu":2},{"Name":"b","Cpu":1,"x":2}]}"""),
        ["same derived type"] = (
            """{"Step":{"$type":"run","Command":"a","x":1}}""", static old => old with { Step = new Run(null) },
            """{"Step":{"$type":"run","x":1}}"""),
        ["other derived type"] = (
            """{"Step":{"$type":"run","Command":"a"}}""", static old => old with { Step = new Step() }, """{"Step":{}}"""),
        ["extension data"] = ("""{"Extras":{"a":1}}""", static old => old with { Extras = new() }, """{"Extras":{}}"""),
    };

    private readonly string _path = NewPath();

    public static TheoryData<string> Updates => [.. s_updates.Keys];

    [Theory]
    [MemberData(nameof(Updates))]
    public async Task Update_keeps_unknown_properties_and_restores_nothing(string name)
    {
        var (stored, change, expected) = s_updates[name];
        await using var client = await ConnectAsync(ServerKind.Silo);
        await client.CreateAsync(_path, stored);
        await Open(client).UpdateAsync(old => change(old!));
        Assert.Equal(expected, (await client.GetDataAsync(_path)).Text);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Set_needs_the_version_that_was_read(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var plan = Open(client);
        Assert.False(await plan.TrySetAsync(new() { Name = "none" }, 0));
        Assert.True(await plan.TrySetAsync(new() { Name = "first" }, (await plan.GetAsync()).Version));
        await client.SetDataAsync(_path, """{"Name":"newer","x":1}""");
        Assert.False(await plan.TrySetAsync(new() { Name = "stale" }, 0));
        Assert.False(await plan.TrySetAsync(new() { Name = "stale" }, -1));
        Assert.True(await plan.TrySetAsync(new() { Name = "next" }, 1));
        Assert.Equal("""{"Name":"next","x":1}""", (await client.GetDataAsync(_path)).Text);

        var invalid = await client.SetDataAsync(_path, "{");
        Assert.True(await plan.TrySetAsync(new() { Name = "repaired" }, invalid.Version));
        Assert.Equal("repaired", (await plan.GetAsync()).Value!.Name);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Follower_keeps_the_last_valid_configuration(ServerKind kind)
    {
        var (log, names) = (new RecordedLog(), new ConcurrentQueue<string?>());
        await using var client = await ConnectAsync(Options(kind) with { LoggerFactory = log });
        await using var live = await Open(client).FollowAsync(plan => names.Enqueue(plan?.Name));
        Assert.Equal((null, -1), live.Current);
        Assert.True(await Open(client).TrySetAsync(new() { Name = "a" }, live.Current.Version));
        await live.WaitForOwnWritesAsync();

        await client.SetDataAsync(_path, """{"Name":1}""");
        await live.WaitForOwnWritesAsync();
        Assert.Equal(("a", 0, true, true), (live.Current.Value!.Name, live.Current.Version, live.IsUnreadable, live.IsStale));
        Assert.Contains(_path, Assert.Single(log.Warnings));
        Assert.Contains(_path, (await Assert.ThrowsAsync<JsonException>(() => Open(client).FollowAsync())).Message);

        await client.SetDataAsync(_path, """{"Name":"b"}""");
        await live.WaitForOwnWritesAsync();
        Assert.Equal(("b", 2, false), (live.Current.Value!.Name, live.Current.Version, live.IsStale));
        await client.DeleteAsync(_path);
        await Wait.UntilAsync(() => names.Count == 3);
        Assert.Equal(["a", "b", null], names);
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    public async Task Follower_keeps_its_value_after_a_write_without_one(string data)
    {
        var (log, names) = (new RecordedLog(), new ConcurrentQueue<string?>());
        await using var client = await ConnectAsync(Options(ServerKind.Silo) with { LoggerFactory = log });
        await client.CreateAsync(_path, data);
        await using var live = await Open(client).FollowAsync(plan => names.Enqueue(plan?.Name));
        Assert.Equal((null, 0, false), (live.Current.Value, live.Current.Version, live.IsStale));
        await Open(client).UpdateAsync(static _ => new() { Name = "a" });
        await live.WaitForOwnWritesAsync();

        await client.SetDataAsync(_path, data);
        await live.WaitForOwnWritesAsync();

        Assert.Equal(("a", 1, true, true), (live.Current.Value?.Name, live.Current.Version, live.IsUnreadable, live.IsStale));
        Assert.Contains(_path, Assert.Single(log.Warnings));
        await Open(client).UpdateAsync(static _ => new() { Name = "b" });
        await Wait.UntilAsync(() => names.Contains("b"));
        Assert.Equal(["a", "b"], names);
        Assert.False(live.IsStale);
    }

    private VersionedConfiguration<Plan> Open(ICoordinationClient client) => new(client, _path, PlanJson.Default.Plan);

    internal sealed record Plan
    {
        public string? Name { get; init; }

        public Pool? Main { get; init; }

        public Dictionary<string, Pool>? ByName { get; init; }

        public Pool[]? Pools { get; init; }

        public Step? Step { get; init; }

        public Extras? Extras { get; init; }
    }

    internal sealed record Pool(string? Name, int Cpu);

    [JsonDerivedType(typeof(Run), "run")]
    internal record Step;

    internal sealed record Run(string? Command) : Step;

    internal sealed class Extras
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    [JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(Plan))]
    internal sealed partial class PlanJson : JsonSerializerContext;
}
