using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes;

/// <summary>Two live processes that register with the same id.</summary>
public sealed class DuplicateIdTests(Servers servers) : ClientTest(servers)
{
    [Fact]
    [Trait("Length", "long")]
    public async Task Second_member_logs_the_owner_once_and_joins_after_it()
    {
        var (log, group) = (new RecordedLog(), NewPath());
        await using var first = await ConnectAsync(ServerKind.Silo);
        await using var second = await ConnectAsync(
            Options(ServerKind.Silo, sessionTimeout: TimeSpan.FromSeconds(6)) with { LoggerFactory = log });
        var member = await GroupMember.JoinAsync(first, group, "host-7");
        var joining = GroupMember.JoinAsync(second, group, "host-7");
        await Wait.AssertPendingAsync(joining);
        Assert.Empty(Reports());
        await Wait.UntilAsync(() => Reports().Any());
        await member.DisposeAsync();
        await using var successor = await Wait.ForAsync(joining);
        Assert.Contains($"{first.Session}", Assert.Single(Reports()));

        IEnumerable<string> Reports() => log.Warnings.Where(line => line.Contains($"{group}/host-7", StringComparison.Ordinal));
    }
}
