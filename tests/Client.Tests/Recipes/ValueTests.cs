using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Serialization;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes;

/// <summary>Values with concurrent changes.</summary>
public sealed partial class ValueTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Counter_adds_concurrent_changes(ServerKind kind)
    {
        string path = NewPath() + "/count";
        var sums = await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            await using var client = await ConnectAsync(kind);
            var counter = new AtomicCounter(client, path);
            var own = new List<long>();
            for (int i = 0; i < 10; i++)
                own.Add(await counter.AddAsync(1).AsTask().WaitAsync(Soon));
            return own;
        }));
        Assert.Equal(Enumerable.Range(1, 40).Select(static i => (long)i), sums.SelectMany(static own => own).Order());
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Value_is_set_only_if_unchanged(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var value = new AtomicValue(client, NewPath() + "/a/b");
        Assert.Null(await value.GetAsync());
        Assert.True(await value.TrySetAsync("one"u8.ToArray(), null));
        Assert.False(await value.TrySetAsync("two"u8.ToArray(), null));
        var read = await value.GetAsync();
        Assert.True(await value.TrySetAsync("two"u8.ToArray(), read));
        Assert.False(await value.TrySetAsync("three"u8.ToArray(), read));
        await value.SetAsync("four"u8.ToArray());
        var updated = await value.UpdateAsync(static old => (byte[])[.. old.Span, (byte)'!']);
        Assert.Equal("four!", Encoding.UTF8.GetString(updated.Span));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Configuration_keeps_concurrent_changes(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var configuration = new VersionedConfiguration<Quota>(client, NewPath() + "/conf", QuotaJson.Default.Quota);
        Assert.Equal((null, -1), await configuration.GetAsync());
        await Task.WhenAll(
            Enumerable.Range(0, 5).Select(i => configuration.UpdateAsync(old => (old ?? new Quota(0, 0)) with { Cpu = (old?.Cpu ?? 0) + 1 }).AsTask())
                .Concat(Enumerable.Range(0, 5).Select(i => configuration.UpdateAsync(old => (old ?? new Quota(0, 0)) with { Memory = (old?.Memory ?? 0) + 10 }).AsTask())))
            .WaitAsync(Soon);
        Assert.Equal(new Quota(5, 50), (await configuration.GetAsync()).Value);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Cached_value_follows_changes_and_is_set_only_if_current(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        await using var other = await ConnectAsync(kind);
        string path = NewPath() + "/a/b";
        var told = new ConcurrentQueue<string?>();
        await using var value = await CachedValue.StartAsync(client, path, now => told.Enqueue(now?.Text));
        Assert.Null(value.Current);
        Assert.True(await value.TrySetAsync("one"u8.ToArray()));
        await Wait.UntilAsync(() => value.Current?.Text == "one", "the value is known");
        Assert.True(await value.TrySetAsync("two"u8.ToArray()));
        Assert.Equal("two", value.Current?.Text);
        await other.SetDataAsync(path, "three");
        await Wait.UntilAsync(() => value.Current?.Text == "three", "the other client's value is known");
        var updated = await value.UpdateAsync(static old => (byte[])[.. old.Span, (byte)'!']);
        Assert.Equal("three!", Encoding.UTF8.GetString(updated.Span));
        await Wait.UntilAsync(() => value.Current?.Text == "three!", "the change is known");

        proxy.Refuse();
        await ReachAsync(client, SessionState.Disconnected);
        Assert.True(value.IsStale);
        Assert.Equal("three!", value.Current?.Text);
        await other.SetDataAsync(path, "four");
        proxy.Restore();
        // The write depends on the last known value, which is outdated.
        Assert.False(value.Current?.Text == "three!" && await value.TrySetAsync("never"u8.ToArray()));
        await Wait.UntilAsync(() => !value.IsStale && value.Current?.Text == "four", "the value is up to date");
        await other.DeleteAsync(path);
        await Wait.UntilAsync(() => value.Current is null, "the value is deleted");
        // A handler runs after its value is published.
        await Wait.UntilAsync(() => told.Contains(null), "the deletion is reported");
        Assert.Equal(["one", "two", "three", "three!", "four", null], told);
    }

    internal sealed record Quota(int Cpu, int Memory);

    [JsonSerializable(typeof(Quota))]
    internal sealed partial class QuotaJson : JsonSerializerContext;
}
