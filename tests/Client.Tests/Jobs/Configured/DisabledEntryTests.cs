using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>The key <c>Enabled</c> of an entry.</summary>
public sealed class DisabledEntryTests(Servers servers) : ConfiguredJobTest(servers)
{
    [Theory]
    [InlineData("@hourly")]
    [InlineData("oops")]
    public async Task Disabled_job_raises_no_alert_and_continues_with_its_next_tick(string cronWhileDisabled)
    {
        var file = new SharedSettings();
        file.Set("Jobs:job:Cron=@hourly", "Jobs:other:Cron=@hourly");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, addSources: file.AddAsFile);
        await NextTickAsync(client, "job", "01:00");
        await NextTickAsync(client, "other", "01:00");

        file.Set("Jobs:job:Enabled=False", $"Jobs:job:Cron={cronWhileDisabled}");
        await NextTickAsync(client, "job", null);
        Clock.Set("01:00");
        Assert.Equal("other", (await FinishNextAsync()).Job.Name);
        Assert.False((await new DistributedJobController(client, JobPath).GetStatusAsync()).NeedsAttention);

        file.Set("Jobs:job:Enabled", "Jobs:job:Cron=@hourly", "Jobs:other:Cron");
        await NextTickAsync(client, "job", "02:00");
        await NextTickAsync(client, "other", null);
        Clock.Set("02:00");
        var call = await FinishNextAsync();
        Assert.Equal(("job", At("02:00")), (call.Job.Name, call.Tick.Time));
        await host.StopAsync();
    }

    [Fact]
    public async Task Start_removes_a_disabled_job_and_creates_none()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using (var earlier = await StartHostAsync(client))
        {
            await SetAsync(client, "job/enabled", "true");
            await AddAsync(client, "job", "01:00");
            await earlier.StopAsync();
        }
        foreach (string name in (string[])["job", "new"])
            await SetAsync(client, $"{name}/enabled", "false");
        await SetAsync(client, "new/cron", "@hourly");

        using var host = await StartHostAsync(client);

        await NextTickAsync(client, "job", null);
        await AddAsync(client, "marker", "01:00");
        Assert.Equal(Sibling("marker"), Assert.Single(JobsOf(host)).Recipe.Path);
        Assert.Null(await client.ExistsAsync(Sibling("new")));
        await host.StopAsync();
    }
}
