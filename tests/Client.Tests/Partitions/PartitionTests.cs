using System.Collections.Concurrent;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Partitions;

/// <summary>The callbacks of a few members.</summary>
public sealed class PartitionTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = $"{NewPath()}/group";
    private readonly ConcurrentDictionary<OwnedPartition, string> _owned = new();
    private readonly ConcurrentDictionary<StandbyPartition, string> _standing = new();
    private readonly ConcurrentQueue<string> _events = new();

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Partitions_move_by_weight_after_their_release(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var release = new TaskCompletionSource();
        await using var a = Join(client, "a", 8, new(), release.Task);
        await OwnersAreAsync("aaaaaaaa");
        long token = _owned.Keys.Max(static partition => partition.FencingToken);
        await using (Join(client, "b", 8, new() { Weight = 3 }))
        {
            await Wait.UntilAsync(() => _events.Count(static text => text == "a stops") == 6);
            await Wait.AssertPendingAsync(a.Task);
            Assert.Equal("aaaaaaaa", Owners());
            Assert.All(_owned.Keys, static partition => Assert.True(partition.IsHeld));
            release.SetResult();
            await OwnersAreAsync("aabbbbbb");
            foreach (var (partition, name) in _owned)
            {
                Assert.Equal(name == "b", partition.FencingToken > token);
                Assert.Equal(name, await new PartitionGroup(client, _path, 8).GetOwnerAsync(partition.Index));
            }
        }
        await OwnersAreAsync("aaaaaaaa");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Standby_is_promoted_when_the_owner_leaves(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var options = new PartitionGroupOptions { Standbys = 1 };
        // With equal weights, a new member could get the partition by lot.
        var a = Join(client, "a", 1, options with { Weight = 3 });
        await OwnersAreAsync("a");
        await using var b = Join(client, "b", 1, options with { Weight = 2 });
        await Wait.UntilAsync(() => _standing.Count == 1);
        await using var c = Join(client, "c", 1, options);
        await Wait.UntilAsync(
            async () => PartitionAssignment.TryParse((await client.GetDataAsync(_path)).Data.Span)!.Members.Count == 3);
        await a.DisposeAsync();
        await OwnersAreAsync("b");
        await Wait.UntilAsync(() => _standing.Values.SequenceEqual(["c"]));
        Assert.Equal(["a owns", "a stops", "b is promoted", "b owns"], _events);
    }

    [Fact]
    public async Task Failed_partition_starts_again_with_a_new_token()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var (tokens, log) = (new ConcurrentQueue<long>(), new RecordedLog());
        await using var running = new Running(stop => new PartitionGroup(client, _path, 1, new() { Logger = log }).RunAsync(
            (partition, _) =>
            {
                tokens.Enqueue(partition.FencingToken);
                return tokens.Count < 3 ? throw new IOException() : Task.CompletedTask;
            },
            stop));
        await Wait.UntilAsync(() => tokens.Count == 3);
        await Wait.AssertPendingAsync(running.Task);
        Assert.Equal(tokens.Distinct().Order(), tokens);
        Assert.Equal((3, 2), (tokens.Count, log.Warnings.Count));
    }

    [Fact]
    public async Task Number_of_partitions_changes_only_without_members()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using (Join(client, "a", 3, new()))
        {
            await OwnersAreAsync("aaa");
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => Join(client, "b", 2, new()).Task);
            Assert.Contains("has 3 partitions, not 2", failure.Message, StringComparison.Ordinal);
            Assert.DoesNotContain("a stops", _events);
        }
        await using var b = Join(client, "b", 2, new());
        await OwnersAreAsync("bb");
    }

    [Fact]
    public async Task Member_recovers_from_the_deletion_of_the_group()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var a = Join(client, "a", 2, new());
        await OwnersAreAsync("aa");
        long token = _owned.Keys.Max(static partition => partition.FencingToken);
        await client.DeleteRecursiveAsync(_path);
        await Wait.UntilAsync(() => _owned.Keys.Count(partition => partition.IsHeld && partition.FencingToken > token) == 2);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Callback_that_hangs_stops_only_its_partition_and_only_in_its_member()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var (log, release, starts) = (new RecordedLog(), new TaskCompletionSource(), new ConcurrentQueue<int>());
        var group = new PartitionGroup(client, _path, 4, new() { InstanceName = "a", Logger = log });
        await using var a = new Running(stop => group.RunAsync(
            (partition, _) =>
            {
                starts.Enqueue(partition.Index);
                return partition.Index == 3 ? release.Task : Task.CompletedTask;
            },
            stop));
        try
        {
            await Wait.UntilAsync(() => starts.Count == 4);

            await client.DeleteRecursiveAsync(_path);

            await Wait.UntilAsync(() => starts.Count >= 7);
            Assert.Equal([0, 1, 2], starts.Skip(4).Order());
            await Wait.UntilAsync(
                () => log.Warnings.Any(static line => line.Contains("partition 3 still runs", StringComparison.Ordinal)));
            await using var b = Join(client, "b", 4, new());
            await OwnersAreAsync("bb");
            Assert.Equal("b", await group.GetOwnerAsync(3));
        }
        finally
        {
            release.SetResult();
        }
    }

    [Fact]
    public async Task Callback_that_hangs_delays_only_the_first_join()
    {
        var clock = new ManualTimeProvider();
        await using var client = await ConnectAsync(Options(ServerKind.Silo) with { TimeProvider = clock });
        var release = new TaskCompletionSource();
        var starts = new ConcurrentQueue<int>();
        await using var member = new Running(stop => new PartitionGroup(client, _path, 2).RunAsync(
            (partition, _) =>
            {
                starts.Enqueue(partition.Index);
                return partition.Index == 0 ? release.Task : Task.CompletedTask;
            },
            stop));
        try
        {
            await Wait.UntilAsync(() => starts.Count == 2);
            await RemoveMemberAsync();
            await Wait.UntilAsync(() =>
            {
                clock.Advance(TimeSpan.FromMilliseconds(100));
                return starts.Count == 3;
            });
            // The clock stands still from here on.
            await RemoveMemberAsync();
            await Wait.UntilAsync(() => starts.Count == 4);
        }
        finally
        {
            release.SetResult();
        }

        async Task RemoveMemberAsync() =>
            await client.DeleteAsync($"{_path}/members/{(await client.GetChildrenAsync($"{_path}/members")).Names.Single()}");
    }

    [Fact]
    public async Task Partition_of_a_key_never_changes()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        // The SHA-256 of "abc" starts with ba7816bf.
        Assert.Equal(0xba7816bf % 1000, (uint)new PartitionGroup(client, _path, 1000).GetPartition("abc"));
    }

    private string Owners() => string.Concat(_owned.Select(static owner => owner.Value).Order(StringComparer.Ordinal));

    private Task OwnersAreAsync(string expected) => Wait.UntilAsync(() => Owners() == expected, () => $"the owners are {Owners()}");

    private Running Join(ICoordinationClient client, string name, int count, PartitionGroupOptions options, Task? release = null) =>
        new(stop => new PartitionGroup(client, _path, count, options with { InstanceName = name }).RunAsync(
            async (partition, token) =>
            {
                _events.Enqueue($"{name} owns");
                _owned[partition] = name;
                await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _events.Enqueue($"{name} stops");
                await (release ?? Task.CompletedTask);
                _owned.TryRemove(partition, out _);
            },
            async (partition, token) =>
            {
                _standing[partition] = name;
                await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _events.Enqueue(partition.IsPromoted ? $"{name} is promoted" : $"{name} is dropped");
                _standing.TryRemove(partition, out _);
            },
            stop));
}
