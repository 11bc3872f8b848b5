using Coordination.Client.Hosting;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>An entry that is deleted while an instance cannot follow its configuration.</summary>
public sealed class DeletedEntryTests(Servers servers) : ConfiguredJobTest(servers)
{
    [Fact]
    public async Task Due_tick_of_a_deleted_entry_does_not_start()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var network = Network(ServerKind.Silo);
        await using var settings = await ConnectAsync(Options(network));
        using var host = await StartOwnHostAsync(client, builder =>
        {
            builder.Configuration.AddCoordination(settings, Settings, Soon);
            builder.Services.AddRecurringJobs<Work>(builder.Configuration.GetSection("Jobs"), null, Parent);
        });
        await AddAsync(client, "deleted", "01:00");
        await SetAsync(client, "kept:cron", "@hourly");
        await NextTickAsync(client, "kept", "01:00");

        network.Silence();
        await client.DeleteRecursiveAsync($"{Settings}/jobs/deleted");
        Clock.Set("01:00");
        await Task.Delay(Wait.Short * 10);
        network.Restore();

        await NextTickAsync(client, "deleted", null);
        Assert.Equal("kept", (await FinishNextAsync()).Job.Name);
        Assert.Empty((await new DistributedJobController(client, Sibling("deleted")).GetStatusAsync()).Periods);
        await host.StopAsync();
    }
}
