using System.Text.RegularExpressions;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>A request of an operator runs once, and says what it has done.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class JobRequestTests(SharedServers servers)
{
    private static readonly JobSchedule s_rare = JobSchedule.Every(TimeSpan.FromDays(3650));

    public static TheoryData<Interface> Both => SameCopyTests.Both;

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Second_rerun_of_a_requested_or_running_tick_is_rejected(Interface kind)
    {
        var console = await servers.GetAsync();
        var (job, tick) = await CreateFailedJobAsync(console);
        var controller = new DistributedJobController(console.Client, job.Path);
        await using Operator first = await Operator.OpenAsync(servers, console, kind),
            second = await Operator.OpenAsync(servers, console, kind);

        (await second.RerunAsync(job.Path, tick, async () => (await first.RerunAsync(job.Path, tick)).Expect(true, "requested")))
            .Expect(false, "is requested already");
        (await second.FillAsync(job.Path, $"{tick:yyyy-MM-dd}", $"{tick.AddDays(1):yyyy-MM-dd}"))
            .Expect(false, "is requested already");

        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stop = new CancellationTokenSource();
        var running = job.RunAsync((_, token) => release.Task.WaitAsync(token), stop.Token);
        await Wait.UntilAsync(async () => (await controller.GetStatusAsync()).Running.Count == 1);
        (await second.RerunAsync(job.Path, tick)).Expect(false, "still runs");
        release.SetResult();
        await Wait.UntilAsync(async () => await controller.GetStatusAsync() is { Running: [], Requested: [] });
        Assert.Equal([JobOutcome.Failed, JobOutcome.Succeeded], (await job.GetResultsAsync()).Select(static one => one.Outcome));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await console.Client.DeleteRecursiveAsync(job.Path);
    }

    [Fact]
    public async Task Page_lists_a_request_beside_the_run_of_its_tick_and_misses_an_instance()
    {
        var console = await servers.GetAsync();
        var (job, tick) = await CreateFailedJobAsync(console);
        var controller = new DistributedJobController(console.Client, job.Path);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/job{job.Path}?from={tick:yyyy-MM-ddTHH:mm:ss}Z&until=now");
        await tab.PressAsync("Rerun with dependents");
        await Expect(tab["#result"]).ToContainTextAsync("is requested. No tick of another job depends on it.");
        await tab.ShowsAsync("No instance has started the run yet.");

        using var stop = new CancellationTokenSource();
        var running = job.RunAsync(static (_, token) => Task.Delay(Timeout.Infinite, token), stop.Token);
        await Wait.UntilAsync(async () => (await controller.GetStatusAsync()).Running.Count == 1);
        await controller.FillAsync(tick, tick);

        await Expect(tab["#open [data-label=State]"]).ToHaveTextAsync(["started", "requested"]);
        await Expect(tab.Main).Not.ToContainTextAsync("No instance");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await console.Client.DeleteRecursiveAsync(job.Path);
    }

    [Fact]
    public async Task Failure_keeps_its_error_after_many_successes()
    {
        var console = await servers.GetAsync();
        string path = $"{await console.CreateRootAsync()}/frequent";
        var job = new DistributedJob(console.Client, path, JobSchedule.Every(TimeSpan.FromMinutes(1)));
        var failed = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 * 60).AddMinutes(-15);
        await Assert.ThrowsAsync<IOException>(() => job.RunTickAsync(failed, static (_, _) => throw new IOException("no disk")));
        for (int minute = 1; minute <= 12; minute++)
            await job.RunTickAsync(failed.AddMinutes(minute), static (_, _) => Task.CompletedTask);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/job{path}?step=minute");

        await tab["#grid [data-state=failed]"].ClickAsync();

        await Expect(tab["#cell"]).ToContainTextAsync("no disk");
        Assert.Contains("failed: no disk", (await ToolRun.RunAsync(console.Server.HostAndPort, "job", "results", path)).Text);
        Assert.Equal(11, (await job.GetResultsAsync()).Count);
        await tab.PressAsync("Rerun");
        var controller = new DistributedJobController(console.Client, path);
        // The next tick has no result any more, but is still a tick.
        await controller.RunAgainAsync(failed.AddMinutes(1));
        Assert.Equal([failed, failed.AddMinutes(1)], (await controller.GetStatusAsync()).Requested.Select(static one => one.Last));
        await console.Client.DeleteRecursiveAsync(path);
    }

    [Fact]
    public async Task User_sees_no_button_that_the_ACL_forbids()
    {
        var console = await servers.GetAsync();
        var (job, _) = await CreateFailedJobAsync(console);
        string root = job.Path[..job.Path.LastIndexOf('/')];
        await console.Client.CreateAsync($"{root}/value", "first");
        await console.Client.SetDataAsync($"{root}/value", "second");
        await using var tab = await servers.OpenAsync(console, "editor");
        (string Url, string Text)[] actions =
        [
            ($"/tree{root}/value", "Edit"), ($"/tree{root}/value", "Create child"), ($"/tree{root}/value", "Rename"),
            ($"/tree{root}", "Delete selected"), ($"/history{root}/value", "Restore previous value"),
            ($"/job{job.Path}", "Run now"),
        ];
        await ExpectActionsAsync(count: 1);

        foreach (string path in (string[])[root, $"{root}/value", job.Path])
            await console.Client.SetAclAsync(path, [new Acl(Permissions.Read | Permissions.Admin, Identity.Anyone)]);

        await ExpectActionsAsync(count: 0);
        await console.Client.SetAclAsync(root, [Acl.Open]);
        await console.Client.SetAclAsync(job.Path, [Acl.Open]);
        await console.Client.DeleteRecursiveAsync(job.Path);

        async Task ExpectActionsAsync(int count)
        {
            foreach (var (url, text) in actions)
            {
                await tab.GoAsync(url);
                await Expect(tab.Main.GetByText(text, new() { Exact = true })).ToHaveCountAsync(count);
            }
        }
    }

    [Fact]
    public async Task Cell_lists_failed_ticks_before_skipped_ones()
    {
        var console = await servers.GetAsync();
        string path = $"{await console.CreateRootAsync()}/job";
        var options = new DistributedJobOptions { MissedTicks = MissedTickPolicy.RunLatest };
        var job = new DistributedJob(console.Client, path, JobSchedule.Every(TimeSpan.FromDays(1)), options);
        var today = new DateTimeOffset(DateTime.UtcNow.Date);
        await job.RunTickAsync(today.AddDays(-4), static (_, _) => Task.CompletedTask);
        await Assert.ThrowsAsync<IOException>(() => job.RunTickAsync(today.AddDays(-1), static (_, _) => throw new IOException()));
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/job{path}?from={today.AddDays(-4):yyyy-MM-dd}T00:00:00Z&until={today:yyyy-MM-dd}T00:00:00Z");

        Assert.Matches(
            new Regex("failed.*skipped.*succeeded", RegexOptions.Singleline), await tab["#cell tbody"].InnerTextAsync());
        await console.Client.DeleteRecursiveAsync(path);
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Fill_of_a_range_without_a_tick_is_no_success(Interface kind)
    {
        var console = await servers.GetAsync();
        var (job, _) = await CreateFailedJobAsync(console);
        var before = await console.Client.ExistsAsync(job.Path);
        await using var user = await Operator.OpenAsync(servers, console, kind);

        var outcome = (await user.FillAsync(job.Path, "2001-01-01", "2001-12-31")).Expect(false, "has no past tick in that range");

        Assert.True(kind == Interface.Tool || outcome.Text.Contains("Nothing has changed"), outcome.Text);
        Assert.Equal(before, await console.Client.ExistsAsync(job.Path));
        await console.Client.DeleteRecursiveAsync(job.Path);
    }

    private static async Task<(DistributedJob Job, DateTimeOffset Tick)> CreateFailedJobAsync(ConsoleUnderTest console)
    {
        var job = new DistributedJob(console.Client, $"{await console.CreateRootAsync()}/job", s_rare);
        await Assert.ThrowsAsync<IOException>(
            () => job.RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => throw new IOException()));
        return (job, Assert.Single(await job.GetResultsAsync()).Tick);
    }
}
