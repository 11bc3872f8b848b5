using Coordination.Client.Hosting;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class HistoryFilterTests(SharedServers servers)
{
    private static readonly (string Name, int Seconds)[] s_sampleJobs = [("clicks", 2), ("orders", 5), ("report", 15)];

    [Fact]
    public async Task Form_filters_by_time_change_client_and_path()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var deploy = await console.ConnectAsync("deploy");
        await deploy.CreateAsync($"{root}/db", "one");
        await deploy.CreateAsync($"{root}/lock", "", CreateOptions.Ephemeral);
        long zxid = (await deploy.SetDataAsync($"{root}/db", "two")).Mzxid;
        await console.Client.CreateAsync($"{root}/cache", "");
        await using var tab = await servers.OpenAsync(console);
        var changes = tab[".history li .heading > div"];

        await tab.GoAsync($"/history{root}");
        await Expect(changes).ToContainTextAsync(["/cache", "data set", "/db", root]);
        await tab.Field("Ephemeral znodes").CheckAsync();
        await tab.Field("Client").FillAsync("deploy");
        await tab.Field("Change").SelectOptionAsync("create");
        await tab.PressAsync("Filter");
        await Expect(tab[".history li .strong"]).ToHaveTextAsync([$"{root}/lock", $"{root}/db"]);
        await tab.FollowAsync("Last 10 minutes");
        await tab.Field("Path contains").FillAsync("/DB");
        await tab.PressAsync("Filter");
        await Expect(tab[".history li .strong"]).ToHaveTextAsync([$"{root}/db"]);

        await tab.FollowAsync("Clear the filters");
        await Expect(changes).ToHaveCountAsync(4);
        await tab.Field("Since").FillAsync("<b>soon");
        await tab.PressAsync("Filter");
        await Expect(tab.Alert).ToContainTextAsync("The parameter since must be a time");
        await Expect(tab.Field("Since")).ToHaveValueAsync("<b>soon");
        await tab.Field("Since").FillAsync($"0x{zxid:x}");
        await tab.PressAsync("Filter");
        await Expect(tab[".history li .strong"]).ToHaveTextAsync([$"{root}/cache"]);
    }

    [Fact]
    public async Task Deleted_subtree_is_one_entry_whose_command_undoes_it()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync(), top = $@"{root}/it's $(false) \'; false #";
        await console.Client.CreateAsync(top, "");
        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => console.Client.CreateAsync($"{top}/{i}", $"{i}").AsTask()));
        await console.Client.DeleteRecursiveAsync(top);
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/history{root}");
        await Expect(tab[".history li"].First).ToContainTextAsync("with 60 descendants");
        await tab[".history summary"].ClickAsync();
        string command = await tab[".history .undo code"].InnerTextAsync();
        var run = await ToolRun.RunShellAsync("", $"{command} --yes");
        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal("59", (await console.Client.GetDataAsync($"{top}/59")).Text);
        var fish = await ToolRun.RunShellAsync("", $"fish --no-config <<'END'\nprintf '%s\\n' {command}\nEND");
        Assert.Equal(top, fish.Text.Split('\n')[2]);
    }

    [Fact]
    public async Task Changed_setting_is_on_the_first_page_while_the_sample_scheduler_runs()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        const string Setting = "/taier/conf/jobs/orders/timeoutSeconds";
        await console.Client.EnsurePathAsync(Setting);
        await console.Client.SetDataAsync(Setting, "20");
        await console.Client.SetDataAsync(Setting, "45");
        // The sample runs all missed ticks, so it makes the changes of ten minutes in a few seconds.
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        foreach (var (name, seconds) in s_sampleJobs)
        {
            await new DistributedJob(console.Client, $"/taier/jobs/{name}", CronSchedule.Parse($"0/{seconds} * * * * ?"))
                .RunTickAsync(
                    DateTimeOffset.FromUnixTimeSeconds((now - 600) / seconds * seconds), static (_, _) => Task.CompletedTask);
        }
        using var folder = new TemporaryDirectory();
        await using var node = StartSample(console, folder.Path);
        // Each tick sets the znode of its job twice.
        foreach (var (name, seconds) in s_sampleJobs)
        {
            await Wait.UntilAsync(
                async () => (await console.Client.ExistsAsync($"/taier/jobs/{name}"))!.Value.Version >= 2 * 600 / seconds,
                TimeSpan.FromMinutes(5), () => node.Output);
        }
        await using var tab = await servers.OpenAsync(console);
        foreach (string url in (string[])["/history", "/history?since=10m"])
        {
            await tab.GoAsync(url);
            await Expect(tab[$".history li:has(.strong:has-text('{Setting}'))"].Locator("del, ins"))
                .ToHaveTextAsync(["20", "45"]);
            await Expect(tab[".history"]).Not.ToContainTextAsync("/claim-");
        }
        Assert.Empty(await AppearanceTests.FindProblemsAsync(tab.Page, "silo-history-groups"));
        await tab.NavigateAsync(() => tab[".history li p:has-text('/clicks/result-*') a"].ClickAsync());
        await Expect(tab[".history li .strong:has-text('/clicks/result-')"]).ToHaveCountAsync(50);
        await tab.GoAsync("/history");
        await tab.FollowAsync("Every change");
        await Expect(tab[".history"]).Not.ToContainTextAsync(Setting);
    }

    private static ChildProcess StartSample(ConsoleUnderTest console, string folder)
    {
        var startInfo = BuiltProgram.StartInfo("samples/Scheduler", "Coordination.Scheduler");
        string[] arguments =
        [
            "node", "--Scheduler:Node=node-1", $"--Scheduler:Folder={folder}", "--Coordination:Transport=zookeeper",
            $"--Coordination:ConnectionString={console.Server.HostAndPort}", "--Coordination:SessionTimeoutSeconds=60",
            .. s_sampleJobs.SelectMany(static job =>
                (string[])[$"--Jobs:{job.Name}:Batches=1", $"--Jobs:{job.Name}:BatchSeconds=0.001"]),
        ];
        foreach (string argument in arguments)
            startInfo.ArgumentList.Add(argument);
        return new ChildProcess(startInfo);
    }
}
