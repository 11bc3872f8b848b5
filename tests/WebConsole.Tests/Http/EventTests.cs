using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;

namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
public sealed class EventTests(SharedServers servers)
{
    [Fact]
    public async Task Stream_resumes_after_its_last_id_without_gaps()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        string id;
        await using (var first = await Events.OpenAsync(console, $"events{root}?recursive=true"))
        {
            Assert.Equal("ready", (await first.NextAsync()).EventType);
            await console.Client.CreateAsync($"{root}/a", "line 1\n\nevent: forged");
            var created = await first.NextAsync();
            Assert.Equal(("create", "line 1\n\nevent: forged"), (created.EventType, Member(created, "data")));
            id = created.EventId!;
        }
        await console.Client.CreateAsync($"{root}/hidden", "", ConsoleUnderTest.OnlyFor(ConsoleUnderTest.DigestOf("editor")));
        await console.Client.BeginTransaction().SetData($"{root}/a", "2"u8.ToArray()).Delete($"{root}/a").CommitAsync();

        await using var second = await Events.OpenAsync(console, $"events{root}?recursive=true&after=0", $"Last-Event-ID: {id}");
        Assert.Equal(id, (await second.NextAsync()).EventId);
        var (set, deleted) = (await second.NextAsync(), await second.NextAsync());
        Assert.Equal(("setData", "delete"), (set.EventType, deleted.EventType));
        Assert.NotEqual(Member(set, "zxid"), set.EventId);
        Assert.Equal(Member(set, "zxid"), deleted.EventId);
    }

    [Fact]
    public async Task Paused_stream_receives_all_large_values_unchanged()
    {
        const int Rounds = 16;
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var events = await Events.OpenAsync(console, $"events{root}");
        Assert.Equal("ready", (await events.NextAsync()).EventType);
        // Chunks end within characters, and the values exceed what may wait for a stream.
        string text = string.Concat(Enumerable.Repeat("price: 5 \u20ac, \"net\"", 45_000));
        byte[] binary = [.. Enumerable.Range(0, 900_001).Select(static index => (byte)index)];
        for (int i = 0; i < Rounds; i++)
        {
            await console.Client.SetDataAsync(root, text);
            await console.Client.SetDataAsync(root, binary);
        }

        for (int version = 1; version <= 2 * Rounds; version++)
        {
            var body = JsonNode.Parse((await events.NextAsync()).Data)!;
            var expected = version % 2 == 1 ? (version, "utf8", text) : (version, "base64", Convert.ToBase64String(binary));
            Assert.Equal(expected, ((int)body["version"]!, (string)body["encoding"]!, (string)body["data"]!));
        }
        await console.Client.DeleteAsync(root);
        Assert.Equal("delete", (await events.NextAsync()).EventType);
    }

    [Fact]
    public async Task Stream_from_an_unknown_zxid_reports_a_gap_and_continues()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var events = await Events.OpenAsync(console, $"events{root}?after=0x7fffffffffff");
        Assert.Equal("ready", (await events.NextAsync()).EventType);
        Assert.Equal("historyLost", (await events.NextAsync()).EventType);
        await console.Client.SetDataAsync(root, "");
        Assert.Equal("", Member(await events.NextAsync(), "data"));
    }

    [Fact]
    public async Task Resumed_stream_hides_protected_data_and_reports_a_gap()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        long start = console.Client.LastZxidSeen;
        var closed = ConsoleUnderTest.OnlyFor(ConsoleUnderTest.DigestOf("editor"));
        await console.Client.CreateAsync($"{root}/a", "secret", closed);
        await console.Client.DeleteAsync($"{root}/a");
        await console.Client.CreateAsync($"{root}/b", "secret");
        await console.Client.SetAclAsync($"{root}/b", closed.Acl!);
        await console.Client.CreateAsync($"{root}/a", "open");

        await using var events = await Events.OpenAsync(console, $"events{root}?recursive=true&after=0x{start:x}");
        Assert.Equal("ready", (await events.NextAsync()).EventType);
        Assert.Equal("historyLost", (await events.NextAsync()).EventType);
        var created = await events.NextAsync();
        Assert.Equal(("create", "open"), (created.EventType, Member(created, "data")));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Stream_of_ZooKeeper_reports_that_it_cannot_resume()
    {
        var console = await servers.GetAsync(ServerKind.ZooKeeper);
        string root = await console.CreateRootAsync();
        await using var events = await Events.OpenAsync(console, $"events{root}?after=0x1");
        Assert.Equal("historyLost", (await events.NextAsync()).EventType);
        await console.Client.SetDataAsync(root, "new");
        var set = await events.NextAsync();
        Assert.Equal(("setData", "new", null), (set.EventType, Member(set, "data"), set.EventId));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Open_stream_does_not_delay_the_stop_or_leave_a_session()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        await console.Client.DisposeAsync();
        await using var events = await Events.OpenAsync(console, "events");
        await events.NextAsync();
        Assert.Equal(0, await console.Server.TerminateAsync(Wait.Timeout));
        Assert.False(await events.HasNextAsync());
        await console.Server.StartAgainAsync();
        Assert.Empty((await console.Api().GetAsync("sessions")).Json["sessions"]!.AsArray());
    }

    private static string? Member(SseItem<string> item, string name) => (string?)JsonNode.Parse(item.Data)![name];

    private sealed class Events(ApiClient api, IAsyncEnumerator<SseItem<string>> items) : IAsyncDisposable
    {
        public static async Task<Events> OpenAsync(ConsoleUnderTest console, string url, params string[] headers)
        {
            var api = console.Api();
            var response = (await api.OpenAsync("GET", url, null, headers)).EnsureSuccessStatusCode();
            return new Events(
                api, SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync().GetAsyncEnumerator());
        }

        public Task<bool> HasNextAsync() => items.MoveNextAsync().AsTask().WaitAsync(Wait.Timeout);

        public async Task<SseItem<string>> NextAsync()
        {
            Assert.True(await HasNextAsync());
            return items.Current;
        }

        public ValueTask DisposeAsync()
        {
            api.Dispose();
            return default;
        }
    }
}
