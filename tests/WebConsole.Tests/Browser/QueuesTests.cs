using System.Text;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The pages for queues and their dead letters.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class QueuesTests(SharedServers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Page_shows_problems_first_and_handles_dead_letters(ServerKind kind)
    {
        await using var console = await ConsoleUnderTest.StartAsync(kind);
        var mail = Queue("<i>mail", attempts: 2);
        await mail.PutAllAsync(new ReadOnlyMemory<byte>[3], console.Client.BeginTransaction());
        await (await mail.TakeAsync()).FailAsync("down");
        await mail.TakeAsync();
        var orders = Queue("orders", attempts: 1);
        await BuryAsync(102);
        await Queue("secret", attempts: 1).PutAsync(default);
        await console.Client.SetAclAsync("/shop/secret", [new Acl(Permissions.Admin, Identity.Anyone)]);
        await using var tab = await servers.OpenAsync(console);
        await tab.LogInAsync("editor");

        await tab.GoAsync("/");
        await tab.FollowAsync("Queues");
        await Expect(tab["#queues td:not([data-label=Oldest])"]).ToHaveTextAsync(
            ["/shop/orders/queue", "102 dead letters", "0", "0", "0", "/shop/<i>mail/queue", "none", "3", "1", "1"]);
        await CheckAppearanceAsync("queues");
        await tab.FollowAsync("102 dead letters");
        await tab.FollowAsync("Next page");
        await Expect(tab["td[data-label=Data]"]).ToHaveTextAsync(["order 100", "order 101"]);
        await CheckAppearanceAsync("dead-letters");
        await tab.PressAsync("Delete all on this page");
        await CheckAppearanceAsync("question");
        await tab.PressAsync("Delete");
        await BuryAsync(1);
        if (kind == ServerKind.Silo)
        {
            using var api = console.Api();
            await Wait.UntilAsync(async () => (await api.GetAsync("/metrics")).Text is var metrics
                && metrics.Contains("\nqueues_elements 4\n") && metrics.Contains("{cause=\"dead-letters\"} 1\n"));
        }
        await tab.FollowAsync("First page");
        await tab.PressAsync("Put back all");
        await tab.ShowsAsync("no dead letters");
        Assert.Equal(101, (await console.Client.ExistsAsync("/shop/orders/queue"))?.NumChildren);

        DistributedQueue Queue(string name, int attempts) => new(
            console.Client, $"/shop/{name}/queue", $"/shop/{name}/claims",
            new() { MaxAttempts = attempts, RetryDelay = TimeSpan.FromDays(1) });

        async Task BuryAsync(int count)
        {
            for (int i = 0; i < count; i++)
            {
                await orders.PutAsync(Encoding.UTF8.GetBytes($"order {i}"));
                await (await orders.TakeAsync()).FailAsync("The order was not saved ---> Connection refused (db-1:5432)");
            }
        }

        async Task CheckAppearanceAsync(string name)
        {
            if (kind == ServerKind.Silo)
                Assert.Empty(await AppearanceTests.FindProblemsAsync(tab.Page, $"silo-{name}"));
        }
    }
}
