using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class ClientNameTests(SharedServers servers)
{
    private const string Name = "<b>superuser</b> & co";

    [Fact]
    public async Task Locks_sessions_and_history_show_the_name_as_text()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var client = await console.ConnectAsync(name: Name);
        await new DistributedLock(client, $"{root}/lock").AcquireAsync();
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/locks{root}");
        await Expect(tab[".client-name"]).ToHaveTextAsync(Name);
        await tab.FollowAsync($"{client.Session}");
        await Expect(tab[".client-name"]).ToHaveTextAsync(Name);
        await tab.FollowAsync("Sessions");
        await tab.Field("Search sessions").FillAsync("& CO");
        await Expect(tab["#sessions .client-name"]).ToHaveTextAsync([Name]);

        string session = $"{client.Session}";
        await client.DisposeAsync();
        await tab.GoAsync($"/history{root}/lock?ephemeral=true");
        await Expect(tab[".history li:has-text('at the end of')"]).ToContainTextAsync(
            $"the session of a client without a login from 127.0.0.1 · session {session} · calls itself {Name}");
    }
}
