namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The requests of ZooKeeper's security advisories, which SECURITY.md lists.</summary>
[Trait("Length", "long")]
public sealed class AdvisoryTests
{
    [SiloTheory(Timeout = 180_000)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Renewed_watch_reveals_no_more_than_a_read(bool existsChecksAcl)
    {
        await using var silo = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--exists-checks-acl", existsChecksAcl ? "true" : "false"] });
        await using var owner = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await using var other = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await owner.AuthenticateAsync("digest", "owner:secret");
        await owner.CreateAsync("/secret", [], acl: AclEntry.CreatorAll);
        string[] paths = ["/secret"];

        await owner.SetWatchesAsync(0, paths, paths, paths);
        await other.SetWatchesAsync(0, paths, paths, paths);
        Assert.Equal((3, existsChecksAcl ? 0 : 2), (await CountEventsAsync(owner), await CountEventsAsync(other)));

        await other.SetWatchesAsync(long.MaxValue, paths, [], paths);
        Assert.Equal(!existsChecksAcl, (await other.CheckWatchesAsync("/secret", WatcherType.Data)).IsOk);
        Assert.False((await other.CheckWatchesAsync("/secret", WatcherType.Children)).IsOk);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Client_cannot_forge_log_lines_or_skip_acls()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--audit-enable", "true"] });
        await using var owner = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await owner.AuthenticateAsync("digest", "a\tresult=forged:secret");
        await owner.CreateAsync("/a", [], acl: AclEntry.CreatorAll);
        await owner.CreateAsync("/a/b", []);
        await owner.SetAclAsync("/a/b", [new(Permissions.All, "digest", "b\tznode=/forged:hash")]);
        await silo.ExpectOutputAsync(@"user=127.0.0.1,a\u0009result=forged");
        await silo.ExpectOutputAsync(@"acl=digest:b\u0009znode=/forged");

        await using var stranger = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        const OperationCode DeleteContainer = (OperationCode)20;
        var deletion = await stranger.SendAsync(
            DeleteContainer, "deleteContainer", static writer => writer.WriteString("/a/b"), static (ref JuteReader _) => 0);
        Assert.Equal(ErrorCode.Unimplemented, deletion.Error);
        Assert.Equal(["b"], (await owner.GetChildrenAsync("/a")).Value);

        await owner.AuthenticateAsync("x\r\n\u001b[2J\u2028forged" + new string('y', 100_000), "");
        await silo.ExpectOutputAsync(@"scheme x\u000d\u000a\u001b[2J\u2028forgedy");
        Assert.DoesNotContain(new string('y', 3000), silo.Output, StringComparison.Ordinal);

        await using var greedy = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await greedy.AuthenticateAsync("digest", new string('a', 40_000) + ":")).IsOk);
        await greedy.CreateAsync("/greedy", []);
        await silo.ExpectOutputAsync($"user=127.0.0.1,{new string('a', 512)}...\t");
        Assert.Equal(ErrorCode.AuthFailed, (await greedy.AuthenticateAsync("digest", new string('b', 40_000) + ":")).Error);
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Very_deep_tree_with_a_quota_survives_a_checkpoint_and_a_start()
    {
        const int Depth = 6000;
        static string PathAt(int depth) => string.Concat(Enumerable.Repeat("/d", depth));
        await using var silo = await SiloProcess.StartAsync();
        await using (var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint))
        {
            foreach (int[] depths in Enumerable.Range(1, Depth).Chunk(50))
                await client.MultiAsync([.. depths.Select(static depth => MultiOperation.Create(PathAt(depth), []))]);
            await client.CreateAsync("/zookeeper/quota/d", []);
            await client.CreateAsync("/zookeeper/quota/d/zookeeper_limits", "count=1,bytes=-1"u8.ToArray());
            await client.CreateAsync("/zookeeper/quota/d/zookeeper_stats", [0xff]);
        }
        Assert.Equal(0, await silo.TerminateAsync(TimeSpan.FromSeconds(120)));
        await silo.StartAgainAsync();

        await using var reader = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.Equal(Depth - 1, (await reader.GetAllChildrenNumberAsync("/d")).Value);
        await reader.AddWatchAsync("/d", AddWatchMode.PersistentRecursive);
        Assert.True((await reader.SetDataAsync(PathAt(Depth), [1])).IsOk);
        Assert.Equal(1, await CountEventsAsync(reader));
        await using var deep = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await deep.AddWatchAsync(PathAt(Depth - 10), AddWatchMode.PersistentRecursive);
        Assert.True((await deep.SetDataAsync(PathAt(Depth), [2])).IsOk);
        Assert.Equal(1, await CountEventsAsync(deep));
        Assert.Equal(ErrorCode.LimitExceeded, (await reader.DeleteTreeAsync("/d")).Error);
        Assert.Equal(501, (await reader.DeleteTreeAsync(PathAt(Depth - 500))).Value);
    }

    private static async Task<int> CountEventsAsync(RawZooKeeperClient client)
    {
        await client.SyncAsync("/");
        int count = 0;
        while (client.Notifications.TryRead(out _))
            count++;
        return count;
    }
}
