using System.Collections.Concurrent;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using static Coordination.Client.Tests.Recipes.ValueTests;

namespace Coordination.Client.Tests.Recipes.Caches;

/// <summary>A znode that a cache cannot read or parse never looks absent, and recipes report only their members.</summary>
public sealed class UnreadableZnodeTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();
    private readonly RecordedLog _log = new();
    private readonly ConcurrentQueue<string> _changes = new();

    private static Acl[] Closed => [new(Permissions.All & ~Permissions.Read, OwnIdentity)];

    private static Acl[] Open => [new(Permissions.All, OwnIdentity)];

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.Grains)]
    public async Task Stream_reports_znodes_that_become_unreadable_and_readable(ServerKind kind)
    {
        await using var client = await ConnectLoggingAsync(kind);
        await client.EnsurePathAsync($"{_path}/a/b");
        await using var cache = await ZnodeCache.StartAsync(client, _path, CacheScope.Tree, Record);
        _changes.Clear();

        await client.CreateAsync($"{_path}/secret", "1", new() { Acl = Closed });
        await client.SetAclAsync($"{_path}/a", Closed);
        await client.DeleteAsync($"{_path}/a/b");
        await client.CreateAsync($"{_path}/a/c", "new", new() { Acl = Open });
        var hidden = await cache.WaitForOwnWritesAsync();
        await client.DeleteAsync($"{_path}/secret");
        await client.SetAclAsync($"{_path}/a", Open);
        var revealed = await cache.WaitForOwnWritesAsync();

        Assert.Equal([$"{_path}/a", $"{_path}/secret"], hidden.Unreadable);
        Assert.Equal(["a", "secret"], hidden.GetChildren(_path));
        Assert.Equal([_path], hidden.Znodes.Keys);
        Assert.True(hidden.IsUnreadable($"{_path}/a/c"));
        Assert.Empty(revealed.Unreadable);
        Assert.Equal("new", revealed.Znodes[$"{_path}/a/c"].Text);
        await ExpectAsync("/secret ?", "/a/b ?", "/a ?", "/secret -", "/a ", "/a/c new", "/a/b -");
        Assert.Equal(2, _log.Warnings.Count(warning => warning.Contains($"Cannot read {_path}/")));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Load_reports_unreadable_znodes_until_a_login_reveals_them(ServerKind kind)
    {
        await using var client = await ConnectLoggingAsync(kind);
        await client.EnsurePathAsync(_path);
        // The digest of the password b.
        var login = new Identity("digest", "a:3OptnM09ILoVSfbZtd3mB0IViII=");
        await client.CreateAsync($"{_path}/secret", "1", new() { Acl = [new(Permissions.All, login)] });
        await using var children = await ZnodeCache.StartAsync(client, _path, CacheScope.Children);
        await using var node = await ZnodeCache.StartAsync(client, $"{_path}/secret", CacheScope.Node);
        ZnodeCache[] caches = [children, node];
        Assert.All(caches, cache => Assert.Equal([$"{_path}/secret"], cache.Snapshot.Unreadable));

        await client.AddCredentialAsync(Credential.Digest("a", "b"));

        await Wait.UntilAsync(() => caches.All(cache => cache.TryGet($"{_path}/secret", out _)));
    }

    [Fact]
    public async Task Registry_lists_the_instances_that_it_cannot_read_or_parse()
    {
        await using var client = await ConnectLoggingAsync(ServerKind.Silo);
        var registry = new ServiceRegistry<Quota>(client, _path, QuotaJson.Default.Quota);
        await using var good = await registry.RegisterAsync("web", "good", new Quota(1, 1));
        await client.CreateAsync($"{_path}/web/newer", """{"Cpu":0.5}""", CreateOptions.Ephemeral);
        await client.CreateAsync($"{_path}/web/folder");
        await using var web = await registry.FollowAsync("web", Record);

        await client.CreateAsync($"{_path}/web/closed", "{}", CreateOptions.Ephemeral with { Acl = Closed });
        await client.SetDataAsync($"{_path}/web", "no instance");
        await web.WaitForOwnWritesAsync();
        Assert.Equal(["good"], web.Known.Keys);
        Assert.Equal(["closed", "newer"], web.Unreadable);
        Assert.Contains(_log.Warnings, warning => warning.Contains($"Cannot parse the data of {_path}/web/newer"));

        await client.SetAclAsync($"{_path}/web/closed", Open);
        await client.DeleteAsync($"{_path}/web/newer");
        await web.WaitForOwnWritesAsync();
        Assert.Equal(["closed", "good"], web.Known.Keys.Order());
        Assert.Empty(web.Unreadable);
        await ExpectAsync(
            """/web/good {"Cpu":1,"Memory":1}""", """/web/newer {"Cpu":0.5}""", "/web/closed ?", "/web/closed {}", "/web/newer -");
    }

    [Fact]
    public async Task Group_keeps_its_members_while_it_cannot_read_them()
    {
        await using var client = await ConnectLoggingAsync(ServerKind.Silo);
        await using var member = await GroupMember.JoinAsync(client, _path, "own", "1"u8.ToArray(), Record);
        await client.CreateAsync($"{_path}/other", "2", CreateOptions.Ephemeral);

        await client.SetAclAsync(_path, Closed);
        await client.DeleteAsync($"{_path}/other");
        await member.WaitForOwnWritesAsync();
        Assert.True(member.IsStale);
        Assert.Equal(["other", "own"], member.Members.Keys.Order());
        Assert.Equal(["other", "own"], member.Unreadable);
        await Assert.ThrowsAsync<AccessDeniedException>(() => LeaderObserver.StartAsync(client, _path));

        await client.SetAclAsync(_path, Open);
        await member.WaitForOwnWritesAsync();
        Assert.Equal((false, "own", 0), (member.IsStale, member.Members.Keys.Single(), member.Unreadable.Count));
        await ExpectAsync("/own 1", "/other 2", "/own ?", "/other ?", "/own 1", "/other -");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Observer_announces_no_standby_and_no_unrelated_znode(ServerKind kind)
    {
        await using var client = await ConnectLoggingAsync(kind);
        await client.EnsurePathAsync($"{_path}/block-2027010112");
        // The names are in the opposite order of the election.
        var leader = await client.CreateAsync($"{_path}/z-latch-", "leader", CreateOptions.EphemeralSequential);
        foreach (char prefix in "edcba")
            await client.CreateAsync($"{_path}/{prefix}-latch-", $"{prefix}", CreateOptions.EphemeralSequential);
        var announced = new ConcurrentQueue<string?>();

        await using var observer = await LeaderObserver.StartAsync(client, _path, announced.Enqueue);
        Assert.Equal(["leader"], announced);

        await client.SetAclAsync(leader.Path, Closed);
        await using var blind = await LeaderObserver.StartAsync(client, _path);
        Assert.Equal(("", true), (blind.Leader, blind.IsUnreadable));
    }

    [Fact]
    public async Task Value_is_kept_while_its_znode_is_unreadable()
    {
        await using var client = await ConnectLoggingAsync(ServerKind.Silo);
        await client.CreateAsync(_path, "1");
        await using var value = await CachedValue.StartAsync(client, _path, now => _changes.Enqueue($"{now?.Text}"));

        await client.SetAclAsync(_path, Closed);
        await client.SetDataAsync(_path, "2");
        await value.WaitForOwnWritesAsync();
        Assert.Equal(("1", true, true), (value.Current?.Text, value.IsUnreadable, value.IsStale));
        await Assert.ThrowsAsync<AccessDeniedException>(() => CachedValue.StartAsync(client, _path));

        await client.SetAclAsync(_path, Open);
        await value.WaitForOwnWritesAsync();
        Assert.Equal(("2", false, false), (value.Current?.Text, value.IsUnreadable, value.IsStale));
        await ExpectAsync("1", "2");
    }

    [Theory]
    [Trait("Length", "long")]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Cache_of_one_znode_notices_ACLs_without_an_event(ServerKind kind)
    {
        await using var client = await ConnectLoggingAsync(kind);
        await using var cache = await ZnodeCache.StartAsync(client, _path, CacheScope.Node, Record);
        await client.CreateAsync(_path, "1", new() { Acl = Closed });
        await ExpectAsync(" ?");
        await client.SetAclAsync(_path, Open);
        await ExpectAsync(" ?", " 1");
    }

    private Task<CoordinationClient> ConnectLoggingAsync(ServerKind kind) =>
        ConnectAsync(Options(kind) with { LoggerFactory = _log });

    private void Record(CacheChange change) =>
        _changes.Enqueue($"{change.Path[_path.Length..]} {(change.IsUnreadable ? "?" : change.Now?.Text ?? "-")}");

    private async Task ExpectAsync(params string[] changes)
    {
        await Wait.UntilAsync(() => _changes.Count >= changes.Length, () => string.Join(", ", _changes));
        Assert.Equal(changes, _changes);
    }
}
