using Coordination.Client.Recipes;
using Quota = Coordination.Client.Tests.Recipes.ValueTests.Quota;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>The rows in which a caller waits until a cache has its writes.</summary>
internal static class CacheRows
{
    public static RecipeRow[] All =>
    [
        new("own writes", "ZnodeCache.WaitForOwnWritesAsync CachedValue.WaitForOwnWritesAsync GroupMember.WaitForOwnWritesAsync "
            + "LeaderObserver.WaitForOwnWritesAsync ServiceInstances.WaitForOwnWritesAsync", WaitForOwnWritesAsync)
        {
            Prepare = static async trial => await trial.Observer.EnsurePathAsync(trial.Path + "/all"),
            MayReport = RecipeRow.Always,
            MayIgnore = DataRows.IsRefresh,
        },
        new("followed configuration", "VersionedConfiguration.FollowAsync VersionedConfiguration.TrySetAsync "
            + "CachedConfiguration.WaitForOwnWritesAsync CachedConfiguration.DisposeAsync", SetFollowedAsync)
        {
            MayReport = RecipeRow.Always,
            MayIgnore = DataRows.IsRefresh,
            Check = static async trial => trial.AssertEffects((await Configuration(trial.Observer, trial).GetAsync()).Version + 1),
        },
    ];

    private static async Task WaitForOwnWritesAsync(Trial trial, int caller)
    {
        var (client, parent, name) = (trial.Client, trial.Path + "/all", $"latch-000000000{caller}");
        await using var cache = await ZnodeCache.StartAsync(client, parent, CacheScope.Children);
        await using var value = await CachedValue.StartAsync(client, $"{parent}/{name}");
        await using var election = await LeaderObserver.StartAsync(client, parent);
        await using var member = await GroupMember.JoinAsync(client, parent, $"{caller}");
        await using var instances = await new ServiceRegistry<Quota>(client, trial.Path, ValueTests.QuotaJson.Default.Quota)
            .FollowAsync("all");

        await new AtomicValue(client, $"{parent}/{name}").SetAsync("{}"u8.ToArray());

        await Task.WhenAll(
            cache.WaitForOwnWritesAsync(), value.WaitForOwnWritesAsync(), election.WaitForOwnWritesAsync(),
            member.WaitForOwnWritesAsync(), instances.WaitForOwnWritesAsync());
        Assert.Contains(name, cache.GetChildren(parent));
        Assert.Equal(("{}", "{}"), (value.Current?.Text, election.Leader));
        Assert.True(member.Members.ContainsKey(name) && instances.Known.ContainsKey(name));
    }

    private static async Task SetFollowedAsync(Trial trial, int caller)
    {
        var configuration = Configuration(trial.Client, trial);
        await using var live = await configuration.FollowAsync();
        int version = live.Current.Version;
        trial.Done(await configuration.TrySetAsync(new Quota(caller, 1), version));
        await live.WaitForOwnWritesAsync();
        Assert.InRange(live.Current.Version, version + 1, int.MaxValue);
    }

    private static VersionedConfiguration<Quota> Configuration(ICoordinationClient client, Trial trial) =>
        new(client, trial.Path, ValueTests.QuotaJson.Default.Quota);
}
