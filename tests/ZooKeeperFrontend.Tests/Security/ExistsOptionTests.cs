namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary><c>--exists-checks-acl</c>.</summary>
public sealed class ExistsOptionTests
{
    [SiloFact(Timeout = 180_000)]
    public async Task Only_exists_and_its_watch_ignore_the_ACL()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--exists-checks-acl", "false"] });
        await using var owner = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await using var other = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await owner.AuthenticateAsync("digest", "anna:secret");
        await other.AddWatchAsync("/", AddWatchMode.PersistentRecursive);
        await owner.CreateAsync("/closed", [1, 2], acl: AclEntry.CreatorAll);

        Assert.Equal(2, (await other.ExistsAsync("/closed", watch: true)).Value.DataLength);
        Assert.Equal(ErrorCode.NoAuth, (await other.GetDataAsync("/closed")).Error);
        Assert.Equal(ErrorCode.NoAuth, (await other.GetChildrenAsync("/closed")).Error);
        await owner.CreateAsync("/closed/child", [], acl: AclEntry.CreatorAll);
        await owner.SetDataAsync("/closed", [3]);
        await owner.SetDataAsync("/closed", [4]);
        await owner.CreateAsync("/open", []);
        Assert.Equal((WatchEventType.NodeDataChanged, "/closed"), await NextAsync());
        Assert.Equal((WatchEventType.NodeCreated, "/open"), await NextAsync());

        async Task<(WatchEventType, string)> NextAsync()
        {
            var next = await other.NextNotificationAsync(RunningSilo.Soon);
            return (next.Type, next.Path);
        }
    }
}
