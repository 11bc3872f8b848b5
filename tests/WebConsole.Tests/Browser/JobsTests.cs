using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Hosting;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The page for jobs and partitions.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class JobsTests(SharedServers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Page_shows_ticks_results_and_owners(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync("""{"type":"job","comment":"the data of another application"}""");
        await using var schedulers = await SampleSchedulers.StartAsync(console, root);
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/jobs{root}");
        await Expect(tab["td[data-label=Job] a"]).ToHaveTextAsync(["archive", "invoices", "reindex", "backup", "export"]);
        await Expect(Cell("backup", "Job")).ToContainTextAsync("every 1 day");
        await Expect(Cell("backup", "Last tick")).ToContainTextAsync(Midnight(0));
        await Expect(Cell("backup", "Result")).ToHaveTextAsync(new Regex(@"succeeded\s+after [\d.]+ s\s+batch-1:2291"));
        await Expect(Cell("backup", "Next tick")).ToContainTextAsync(Midnight(1));
        await Expect(Cell("invoices", "Result").Locator("[data-state=failed], bdi"))
            .ToHaveTextAsync(["failed", "batch-3:2293", SampleSchedulers.Failure]);
        await Expect(Cell("export", "Running")).ToContainTextAsync($"batch-2:2292 tick {Midnight(0)}");
        await Expect(Cell("reindex", "Running")).ToContainTextAsync("waits for a takeover");
        await Expect(Cell("archive", "Next tick").Locator("[data-state=overdue]")).ToHaveTextAsync("overdue");
        await Expect(Cell("archive", "Next tick")).ToContainTextAsync("No instance of the job seems to run.");
        await Expect(Cell("export", "Next tick")).Not.ToContainTextAsync("No instance");

        await tab.Field("Search paths").FillAsync("ORDERS");
        await Expect(tab["section h2"]).ToHaveTextAsync([$"{root}/shards/orders partitions"]);
        await Expect(tab[".owners td:not([data-label=Partitions])"]).ToHaveTextAsync(["web-1:4711", "4", "web-2:4712", "4"]);
        await tab["summary"].ClickAsync();
        string owner = (await schedulers.Group.GetOwnerAsync(7))!, standby = owner == "web-1:4711" ? "web-2:4712" : "web-1:4711";
        await Expect(tab["details tbody tr"].Last)
            .ToHaveTextAsync(new Regex($@"^\s*7\s+{owner}\s+0x\w+\s+{owner}\s+{standby}\s*$"));

        Microsoft.Playwright.ILocator Cell(string job, string column) =>
            tab[$"tr:has(a[href$='/jobs/{job}']) td[data-label='{column}']"];

        string Midnight(int days) =>
            schedulers.Today.AddDays(days).ToString("yyyy-MM-dd 00:00:00 'UTC'", CultureInfo.InvariantCulture);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Page_API_and_tool_leave_out_what_ACLs_forbid(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync(), group = $"{root}/shards/orders";
        await using var schedulers = await SampleSchedulers.StartAsync(console, root);
        // Members must still be able to release their locks.
        Acl[] acl =
            [new(Permissions.All, ConsoleUnderTest.DigestOf("editor")), new(Permissions.All & ~Permissions.Read, Identity.Anyone)];
        await console.Client.SetAclAsync($"{root}/jobs/invoices", acl);
        await console.Client.SetAclAsync($"{group}/owners/0", acl);
        string holder = (await console.Client.GetChildrenAsync($"{group}/owners/1")).Names[0];
        await console.Client.SetAclAsync($"{group}/owners/1/{holder}", acl);
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/jobs{root}");
        await tab.ShowsAsync("The result lacks what you may not read");
        await Expect(tab["td[data-label=Job]"]).ToHaveCountAsync(4);
        await Expect(tab[".owners tbody tr"].First.Locator("td")).ToHaveTextAsync(["hidden by an ACL", "2", "0–1"]);
        using var api = console.Api();
        var report = (await api.GetAsync($"jobs{root}")).Expect(200);
        Assert.DoesNotContain("refused", report.Text);
        Assert.Equal(
            [false, false, true],
            report.Json["groups"]![0]!["partitions"]!.AsArray().Take(3).Select(static one => one!["token"] is not null));
        var run = await ToolRun.RunAsync(console.Server.HostAndPort, "partitions", root);
        Assert.Equal((5, 6), (run.ExitCode, Regex.Count(run.Text, " 0x")));

        await tab.LogInAsync("editor");
        await tab.GoAsync($"/jobs{root}");
        await tab.ShowsAsync(SampleSchedulers.Failure);
        await Expect(tab[".owners td[data-label=Count]"]).ToHaveTextAsync(["4", "4"]);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Buttons_operate_a_job(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync(), path = $"{root}/nightly & <b>";
        using var stop = new CancellationTokenSource();
        var job = new DistributedJobController(console.Client, path);
        var running = new DistributedJob(
            console.Client, path, JobSchedule.Every(TimeSpan.FromDays(365.25)), new() { InstanceName = "batch-1" }).RunAsync(
            static (tick, token) => Task.Delay(tick.Run == 1 ? Timeout.Infinite : 0, token), stop.Token);
        await Wait.UntilAsync(async () => await console.Client.ExistsAsync(path) is { DataLength: > 0 });
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/jobs{root}");
        await tab["td[data-label=Job] a"].ClickAsync();
        await Expect(tab["h1"]).ToContainTextAsync("nightly & <b>");
        await Expect(tab.Button("Pause")).ToHaveCountAsync(0);
        await tab.LogInAsync("editor");
        await tab.Page.ReloadAsync();

        await tab.PressAsync("Pause");
        await Expect(tab["td[data-label='Next tick'] .tag"]).ToHaveTextAsync("paused");
        await tab.PressAsync("Run now");
        await UntilAsync(static status => status.Running.Count == 1);
        await tab.PressAsync("Cancel");
        await UntilAsync(static status => status.HasFailed);
        await Expect(tab["#results"]).ToContainTextAsync("cancelled by an operator");
        await tab.PressAsync("Run again");
        await UntilAsync(static status => !status.HasFailed);
        await tab.Field("From").FillAsync("2020-01-01");
        await tab.Field("To").FillAsync("2021-06-01 12:00");
        await tab.PressAsync("Fill");
        await UntilAsync(static status => status is { Requested: [], Running: [] });
        await tab.PressAsync("Resume");
        await Expect(tab["#results .tag"]).ToHaveTextAsync(["succeeded", "failed", "succeeded", "succeeded"]);
        Assert.False((await job.GetStatusAsync()).IsPaused);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await tab.Field("From").FillAsync("2020-01-01");
        await tab.PressAsync("Fill");
        await tab.PressAsync("Cancel all");
        await UntilAsync(static status => status.Requested.Count == 0);
        await tab.Field("From").FillAsync("<soon>");
        await tab.PressAsync("Fill");
        await tab.ShowsAsync("the beginning needs a time such as 2026-01-31T03:00:00Z, not '<soon>'");

        async Task UntilAsync(Func<DistributedJobStatus, bool> condition)
        {
            await Wait.UntilAsync(async () => condition(await job.GetStatusAsync()));
            await tab.Page.ReloadAsync();
        }
    }

    [Fact]
    public async Task Cell_says_what_it_waits_for_and_offers_the_commands()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        var (daily, tick) = (JobSchedule.Every(TimeSpan.FromDays(1)), DateTimeOffset.UtcNow);
        await Assert.ThrowsAsync<IOException>(() => new DistributedJob(console.Client, $"{root}/extract", daily)
            .RunTickAsync(tick, static (_, _) => throw new IOException("<b>no input")));
        var options = new DistributedJobOptions { DependsOn = ["extract"], MissedTicks = MissedTickPolicy.RunAll };
        var report = new DistributedJob(console.Client, $"{root}/report", daily, options)
            .RunTickAsync(tick, static (_, _) => Task.CompletedTask);
        await Wait.UntilAsync(async () => await console.Client.ExistsAsync($"{root}/report/control") is not null);
        await using var tab = await servers.OpenAsync(console);
        await tab.LogInAsync("editor");

        await tab.GoAsync($"/jobs{root}");
        await tab.FollowAsync("By day");
        await Expect(tab["#grid [data-state=overdue]"].First).ToHaveAttributeAsync("title", new Regex("extract, which has failed"));
        Assert.Empty(await AppearanceTests.FindProblemsAsync(tab.Page, "silo-jobs-waiting"));
        await tab["#grid [data-state=overdue]"].First.ClickAsync();
        await Expect(tab["#cell button"]).ToHaveTextAsync(["Run without dependencies", "Mark as succeeded", "Skip"]);
        await tab.GoAsync($"/jobs{root}?step=day");
        await tab["#grid [data-state=failed]"].ClickAsync();
        await Expect(tab["#cell"]).ToContainTextAsync("<b>no input");
        await Expect(tab["#rerun-hint"]).ToBeVisibleAsync();
        Assert.Empty(await AppearanceTests.FindProblemsAsync(tab.Page, "silo-job-cell"));
        await tab.PressAsync("Mark as succeeded");
        Assert.True(await Wait.ForAsync(report));
        await console.Server.ExpectOutputAsync($"operation=markJob\tznode={root}/extract\tresult=success");

        await tab.GoAsync($"/jobs{root}?step=day");
        await tab["#grid tr:has-text('extract') [data-state=succeeded]"].ClickAsync();
        await tab.PressAsync("Rerun with dependents");
        await tab.GoAsync($"/jobs{root}?step=day");
        await Expect(tab["#grid [data-state=requested]"]).ToHaveCountAsync(2);
        await console.Client.DeleteRecursiveAsync(root);
    }

    [Fact]
    public async Task Pages_lead_from_the_finding_to_the_first_cause_below_a_root()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var night = await SampleSchedulers.StartFailedNightAsync(console, root);
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/jobs{root}");
        await Expect(tab["#grid tbody th"]).ToHaveTextAsync(["extract", "load", "mail", "publish", "rates", "report"]);
        await Expect(tab["#grid .mark"]).ToHaveTextAsync(["✕", "!", "…", "…", "✓", "…"]);
        await tab.GoAsync($"/jobs{root}?step=day");
        await Expect(tab["#grid tr:has-text('rates') .mark"]).ToHaveTextAsync(["✓", "✓", "✓"]);
        await tab["#grid th a:has-text('report')"].ClickAsync();
        await Expect(tab["[aria-label=Dependencies] a"]).ToHaveTextAsync(["load overdue", "rates succeeded"]);
        await Expect(tab["[aria-label=Dependents] a"]).ToHaveTextAsync(["mail waiting", "publish waiting"]);
        await Expect(tab["#cause"]).ToContainTextAsync($"{root}/night/extract. It has failed: {SampleSchedulers.NightFailure}");
        await tab["#cause a"].ClickAsync();
        await Expect(tab["#cell"]).ToContainTextAsync(SampleSchedulers.NightFailure);

        await console.Server.ExpectOutputAsync($"Job {root}/night/extract has failed");
        await tab.GoAsync("/cluster");
        await Expect(tab["[data-cause=jobs] a"]).ToHaveAttributeAsync("href", "/jobs");
        await Expect(tab["[data-cause=jobs]"]).Not.ToContainTextAsync("`");
    }

    [Fact]
    public async Task Silo_reports_nested_reformatted_and_damaged_jobs()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        foreach (string name in (string[])["a", "a/nested", "damaged"])
        {
            await new DistributedJob(console.Client, $"{root}/{name}", JobSchedule.Every(TimeSpan.FromDays(1)))
                .RunTickAsync(DateTimeOffset.UtcNow.AddDays(-3), static (_, _) => Task.CompletedTask);
        }
        await console.Client.SetDataAsync($"{root}/a", "{ " + (await console.Client.GetDataAsync($"{root}/a")).Text[1..]);
        await console.Client.DeleteAsync($"{root}/a/tick-record");
        await console.Client.SetDataAsync($"{root}/damaged", "overwritten");

        foreach (string line in (string[])["a is overdue", "a/nested is overdue", "damaged has a damaged znode"])
            await console.Server.ExpectOutputAsync($"Job {root}/{line}");
        var status = await ToolRun.RunAsync(console.Server.HostAndPort, "status");
        Assert.Contains("Recurring jobs need attention", status.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(root, status.Error, StringComparison.Ordinal);
        await console.Client.DeleteRecursiveAsync(root);
    }

    [Fact]
    public async Task Commands_need_permission_and_are_audited_and_silo_reports_problems()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync(), path = $"{root}/jobs/backup";
        await using var schedulers = await SampleSchedulers.StartAsync(console, root);
        using var editor = console.Api("editor");
        using var viewer = console.Api("viewer");
        (await viewer.SendAsync("POST", $"job{path}?action=pause")).Expect(403);
        foreach (var (query, status) in new[] { ("stop", 400), ("cancel&tick=", 400), ("pause&to=now", 400), ("cancel", 409) })
            (await editor.SendAsync("POST", $"job{path}?action={query}")).Expect(status);
        (await editor.SendAsync("POST", $"job{root}?action=pause")).Expect(404);
        Assert.Equal("true", (await editor.SendAsync("POST", $"job{path}?action=pause")).Expect(200)["isPaused"]);
        await console.Server.ExpectOutputAsync($"operation=pauseJob\tznode={path}\tresult=success");
        await console.Client.SetAclAsync(path, [Acl.ReadOnly]);
        (await editor.SendAsync("POST", $"job{path}?action=resume")).Expect(403);

        await console.Server.ExpectOutputAsync($"Job {root}/jobs/archive is overdue");
        await console.Server.ExpectOutputAsync($"Job {root}/jobs/invoices has failed");
        await Wait.UntilAsync(
            async () => Regex.Count((await editor.GetAsync("/metrics")).Text, "\njobs_(failed|overdue) [1-9]") == 2);
    }

    [Fact]
    public async Task Tool_console_and_silo_show_the_problems_of_entries()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        string jobs = $"{root}/jobs";
        await SetAsync("a-removed/cron", "@daily");
        await SetAsync("doubtful/cron", "@daily");
        await SetAsync("doubtful/timeout", "5m");
        await SetAsync("json", """{ "cron": "@daily" }""");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCoordination(console.Client, $"{root}/conf");
        builder.Services.AddCoordination(console.Client).AddRecurringJobs<NoWork>(builder.Configuration, parent: jobs);
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(async () => await console.Client.ExistsAsync($"{jobs}/a-removed") is { DataLength: > 0 });
        await console.Client.DeleteRecursiveAsync($"{root}/conf/a-removed");
        await CheckAsync(0, "'timeout' is only a parameter", "json: it is one JSON document");

        await SetAsync("typo/cron", "<daily>");
        await CheckAsync(4, "invalid entry typo: '<daily>' is not a cron expression");
        await console.Server.ExpectOutputAsync($"Job {jobs}/typo has the invalid entry typo: '<daily>' is not a cron expression");
        using var api = console.Api();
        await Wait.UntilAsync(async () => (await api.GetAsync("/metrics")).Text.Contains("\njobs_invalid 1\n"));
        var listed = (await api.GetAsync($"jobs{jobs}")).Expect(200).Json["jobs"]!.AsArray();
        Assert.Equal(["typo", "doubtful", "json", "a-removed"], listed.Select(job => ((string)job!["path"]!)[(jobs.Length + 1)..]));
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/jobs{jobs}");
        await tab.ShowsAsync("'timeout' is only a parameter");
        await tab.GoAsync($"/job{jobs}/typo");
        await tab.ShowsAsync("'<daily>' is not a cron expression");

        await SetAsync("typo/cron", "@daily");
        await SetAsync("json/cron", "@daily");
        await Wait.UntilAsync(async () => await console.Client.ExistsAsync($"{jobs}/json") is { DataLength: > 0 });
        await CheckAsync(0);
        await host.StopAsync();
        await console.Client.DeleteRecursiveAsync(root);

        async Task SetAsync(string key, string value)
        {
            await console.Client.EnsurePathAsync($"{root}/conf/{key}");
            await console.Client.SetDataAsync($"{root}/conf/{key}", value);
        }

        Task CheckAsync(int exitCode, params string[] parts) => Wait.UntilAsync(async () =>
            await ToolRun.RunAsync(console.Server.HostAndPort, "jobs", jobs, "--check") is var run
            && run.ExitCode == exitCode && parts.All((run.Text + run.Error).Contains));
    }

    [Fact]
    public async Task Cancelled_retry_keeps_its_error()
    {
        var console = await servers.GetAsync();
        string path = $"{await console.CreateRootAsync()}/job";
        using var stop = new CancellationTokenSource();
        var options = new DistributedJobOptions { Retries = 1, RetryDelay = TimeSpan.FromHours(1) };
        var running = new DistributedJob(console.Client, path, JobSchedule.Every(TimeSpan.FromDays(365)), options)
            .RunAsync(static (_, _) => throw new IOException("no\ninput"), stop.Token);
        await Wait.UntilAsync(async () => await console.Client.ExistsAsync(path) is { DataLength: > 0 });
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/job{path}");

        await tab.PressAsync("Run now");
        await Expect(tab["#open [data-label=State]"]).ToContainTextAsync("waits for a retry");
        await tab.PressAsync("Cancel");

        await Expect(tab["#results"]).ToContainTextAsync("cancelled by an operator after: no input");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await console.Client.DeleteRecursiveAsync(path);
    }

    [Fact]
    public async Task Dead_letters_are_found_and_put_back()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        var queue = new DistributedQueue(console.Client, $"{root}/queue", $"{root}/claims", new() { MaxAttempts = 1 });
        await queue.PutAsync("<i>order 7"u8.ToArray());
        await (await queue.TakeAsync()).FailAsync(SampleSchedulers.Failure);
        await using var tab = await servers.OpenAsync(console);
        await tab.LogInAsync("editor");
        await tab.GoAsync($"/locks{root}");
        await tab.FollowAsync("1 dead letter");
        await Expect(tab["#letters bdi"]).ToHaveTextAsync(["<i>order 7", SampleSchedulers.Failure]);
        await tab.PressAsync("Put back all on this page");
        await tab.ShowsAsync("no dead letters");
        Assert.True(await (await Wait.ForAsync(queue.TakeAsync())).CompleteAsync());
    }

    [Fact]
    public async Task Dead_letters_show_their_names_and_leave_room_for_reasons()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        var queue = new DistributedQueue(console.Client, $"{root}/queue", $"{root}/claims", new() { MaxAttempts = 1 });
        await queue.PutAsync(System.Text.Encoding.UTF8.GetBytes(new string('W', 2000)));
        await (await queue.TakeAsync()).FailAsync(SampleSchedulers.Failure);
        var letter = await new DeadLetters(console.Client, $"{root}/queue").ReadAsync().SingleAsync();
        await using var tab = await servers.OpenAsync(console, "viewer");

        await tab.GoAsync($"/dead-letters{root}/queue");

        await Expect(tab["#letters"]).ToContainTextAsync(letter.Name);
        Assert.InRange((await tab["td[data-label=Reason]"].BoundingBoxAsync())!.Width, 280, 1200);
        await Expect(tab["main button:visible"]).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Failed_job_is_shown_among_more_jobs_than_fit()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await Task.WhenAll(Enumerable.Range(0, 300).Select(i => RunAsync($"{i}", static (_, _) => Task.CompletedTask)));
        await Assert.ThrowsAsync<IOException>(() => RunAsync("last", static (_, _) => throw new IOException()));
        using var api = console.Api();

        var report = (await api.GetAsync($"jobs{root}")).Expect(200).Json;
        Assert.Equal((200, $"{root}/last"), (report["jobs"]!.AsArray().Count, (string?)report["jobs"]![0]!["path"]));
        Assert.StartsWith("Only 200 of 301 jobs", (string?)report["notes"]![0]);
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/jobs{root}?page=6");
        await Expect(tab["#grid tbody tr"]).ToHaveCountAsync(50);
        await tab.FollowAsync("Next jobs");
        await Expect(tab["#grid tbody tr"]).ToHaveCountAsync(1);
        await console.Client.DeleteRecursiveAsync(root);

        Task RunAsync(string name, Func<JobTick, CancellationToken, Task> work) =>
            new DistributedJob(console.Client, $"{root}/{name}", JobSchedule.Every(TimeSpan.FromDays(1)))
                .RunTickAsync(DateTimeOffset.UtcNow, work);
    }

    private sealed class NoWork : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
