using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>A provider that has not loaded, or has failed, changes no job.</summary>
public sealed class IncompleteConfigurationTests(Servers servers) : ConfiguredJobTest(servers)
{
    private static readonly DistributedJobOptions s_runAll = new() { MissedTicks = MissedTickPolicy.RunAll };

    [Theory]
    [InlineData("application")]
    [InlineData("chained")]
    [InlineData("separate")]
    public async Task Jobs_wait_for_the_first_load_and_report_that(string root)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, Named("earlier"))).DisposeAsync();
        await SetAsync(client, "job/cron", "0 * * * *");
        await using var network = Network(ServerKind.Silo);
        network.Refuse();
        await using var late = new CoordinationClient(Options(network));
        Clock.Set("01:40");
        using var own = new ConfigurationManager();
        using var host = await StartOwnHostAsync(client, builder =>
        {
            var settings = root == "application" ? builder.Configuration : own;
            settings.AddInMemoryCollection([new("Jobs:job:Cron", "50 * * * *")]).AddCoordination(late, Settings, TimeSpan.Zero);
            if (root == "chained")
                builder.Configuration.AddConfiguration(own);
            builder.Services.AddHealthChecks().AddCoordination();
            var section = (root == "separate" ? own : builder.Configuration).GetSection("Jobs");
            builder.Services.AddRecurringJobs<Work>(section, parent: Parent);
        });
        string wait = $"The jobs of Jobs wait for the first load of the configuration at {Settings}";
        await WarningAsync(wait);
        Assert.Equal(HealthStatus.Degraded, (await HealthOfAsync(host)).Status);
        Assert.Contains(wait, (await HealthOfAsync(host)).Description);

        network.Restore();
        await FinishNextAsync();
        await ExpectAsync(client, "01:00 Succeeded");
        Assert.Equal(HealthStatus.Healthy, (await HealthOfAsync(host)).Status);
        await host.StopAsync();
    }

    [Fact]
    public async Task First_load_without_values_ends_the_wait()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var network = Network(ServerKind.Silo);
        network.Refuse();
        await using var late = new CoordinationClient(Options(network));
        using var host = await StartHostAsync(client, addSources: sources =>
            sources.AddInMemoryCollection([new("Jobs:job:Cron", "@hourly")]).AddCoordination(late, NewPath(), TimeSpan.Zero));
        await WarningAsync("wait for the first load");
        network.Restore();
        await NextTickAsync(client, "job", "01:00");
        await host.StopAsync();
    }

    [Theory]
    [InlineData("jobs", "wait for the permission to read the configuration")]
    [InlineData("jobs/job", "may not read its znode: check the ACL")]
    [InlineData("jobs/job/cron", "may not read cron: check the ACL")]
    public async Task Default_does_not_replace_an_unreadable_schedule(string hidden, string warning)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, Named("earlier"))).DisposeAsync();
        await SetAsync(client, "job/cron", "0 * * * *");
        await client.SetAclAsync($"{Settings}/{hidden}", [new Acl(Permissions.Admin, OwnIdentity)]);
        Clock.Set("01:40");
        using var host = await StartHostAsync(
            client, addSources: static sources => sources.AddInMemoryCollection([new("Jobs:job:Cron", "50 * * * *")]));
        await WarningAsync(warning);

        await client.SetAclAsync($"{Settings}/{hidden}", [new Acl(Permissions.All, OwnIdentity)]);
        await FinishNextAsync();
        await ExpectAsync(client, "01:00 Succeeded");
        await host.StopAsync();
    }

    [Fact]
    public async Task New_entry_with_an_unreadable_option_never_runs()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client);
        await SetAsync(client, "job/table", "orders");
        var hidden = new CreateOptions { Acl = [new Acl(Permissions.Admin, OwnIdentity)] };
        await client.CreateAsync($"{Settings}/jobs/job/startAt", "2030-01-01", hidden);

        await SetAsync(client, "job/cron", "@hourly");

        await WarningAsync("may not read startAt: check the ACL");
        Assert.Empty(JobsOf(host));
        await host.StopAsync();
    }

    [Theory]
    [InlineData("@every 1M", "means minutes")]
    [InlineData("0 9 * * ? *", "")]
    public async Task Ambiguous_schedule_is_shown_as_a_warning_of_its_entry(string schedule, string warning)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client);

        await SetAsync(client, "job/cron", schedule);

        await Wait.UntilAsync(async () => (await OptionalRead.ChildrenAsync(client, JobPath, default)).Any(EntryProblem.IsName));
        var status = await new DistributedJobController(client, JobPath).GetStatusAsync();
        Assert.Contains(CronSchedule.Parse(schedule).Warning ?? warning, Assert.Single(status.EntryWarnings));
        Assert.Empty(status.EntryErrors);
        await host.StopAsync();
    }

    [Theory]
    [InlineData("{ \"Jobs\": ", "cannot read its file")]
    [InlineData("", "cannot read its file")]
    [InlineData(null, "has lost its file")]
    public async Task Broken_file_keeps_its_jobs_until_a_valid_one_removes_them(string? content, string warning)
    {
        using var folder = new TemporaryDirectory();
        string file = folder.Combine("appsettings.json");
        await File.WriteAllTextAsync(file, """{ "Jobs": { "job": { "Cron": "@hourly" }, "other": { "Cron": "50 0 * * *" } } }""");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, addSources: sources => sources
            .AddInMemoryCollection([new("Jobs:other:Cron", "55 0 * * *")]).AddJsonFile(file, optional: true, reloadOnChange: true));
        await NextTickAsync(client, "job", "01:00");
        await NextTickAsync(client, "other", "00:50");
        await new DistributedJobController(client, Sibling("other")).PauseAsync();

        if (content is null)
            File.Delete(file);
        else
            await File.WriteAllTextAsync(file, content);
        await Wait.UntilAsync(() => host.Services.GetRequiredService<IConfiguration>()["Jobs:job:Cron"] is null);
        await WarningAsync(warning);
        await SetAsync(client, "job/table", "live");
        await Wait.UntilAsync(() => JobsOf(host).Exists(static job => job.Entry.ToSettings()["table"] == "live"));
        Clock.Set("01:00");
        await FinishNextAsync();
        await ExpectAsync(client, "01:00 Succeeded");
        await NextTickAsync(client, "other", "00:50");

        await client.DeleteRecursiveAsync($"{Settings}/jobs/job");
        await File.WriteAllTextAsync(file, "{}");
        await NextTickAsync(client, "job", null);
        await NextTickAsync(client, "other", "2026-01-02 00:55");
        await host.StopAsync();
    }

    [Fact]
    public async Task Provider_that_throws_keeps_its_jobs_and_is_read_again_without_a_reload()
    {
        var source = new SharedSettings();
        source.Set("Jobs:job:Cron=@hourly");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, addSources: sources => sources.Add(source));
        await NextTickAsync(client, "job", "01:00");
        source.Throws = true;
        source.Set("Jobs:job:Cron=30 1 * * *");
        await WarningAsync("has failed: the database is down");
        await AddAsync(client, "other", "01:00");
        await NextTickAsync(client, "job", "01:00");
        source.Throws = false;
        await NextTickAsync(client, "job", "01:30");
        await host.StopAsync();
    }

    [Theory]
    [InlineData("03:30", "orders", false, "01:00")]
    [InlineData("03:30", "orders", true, "01:00")]
    [InlineData("03:30", "changed", false, "04:00")]
    [InlineData("2026-01-02 00:40", "orders", false, "2026-01-02 01:00")]
    public async Task Entry_that_returns_unchanged_and_in_time_has_its_lost_ticks(
        string time, string table, bool restarts, string firstTick)
    {
        var source = new SharedSettings();
        source.Set("Jobs:job:Cron=@hourly", "Jobs:job:Table=orders");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var first = await StartHostAsync(client, s_runAll, addSources: sources => sources.Add(source));
        await NextTickAsync(client, "job", "01:00");
        source.Become(SharedSettings.Health.Missing);
        await NextTickAsync(client, "job", null);
        if (restarts)
            await first.StopAsync();

        Clock.Set(time);
        source.Set($"Jobs:job:Table={table}");
        source.Become(SharedSettings.Health.Intact);
        using var second = restarts ? await StartHostAsync(client, s_runAll, addSources: sources => sources.Add(source)) : null;
        if (firstTick == "01:00")
        {
            for (int tick = 0; tick < 3; tick++)
                await FinishNextAsync();
            await ExpectAsync(client, "01:00 Succeeded", "02:00 Succeeded", "03:00 Succeeded");
            Assert.Empty(Log.Warnings);
        }
        else
        {
            await NextTickAsync(client, "job", firstTick);
            Assert.Equal(0, Calls.Reader.Count);
        }
        await (second ?? first).StopAsync();
    }

    [Fact]
    public async Task Entry_of_a_separate_root_that_is_deleted_from_znodes_returns_with_its_next_tick()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var own = new ConfigurationManager();
        own.AddCoordination(client, Settings, Soon);
        using var host = await StartOwnHostAsync(
            client, builder => builder.Services.AddRecurringJobs<Work>(own.GetSection("Jobs"), s_runAll, Parent));
        await AddAsync(client, "job", "01:00");
        await RemoveAsync(client, "job");
        Clock.Set("03:30");
        await AddAsync(client, "job", "04:00");
        await host.StopAsync();
    }

    [Fact]
    public async Task Entry_that_returns_to_a_paused_job_warns_until_it_is_resumed()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client);
        await AddAsync(client, "job", "01:00");
        var job = new DistributedJobController(client, JobPath);
        await job.PauseAsync();
        await RemoveAsync(client, "job");
        await AddAsync(client, "job", "01:00");
        await WarningAsync("the job is still paused. `coordination job resume`");
        Assert.True((await job.GetStatusAsync()).IsPaused);

        await job.ResumeAsync();
        Clock.Set("01:00");
        await FinishNextAsync();
        await host.StopAsync();
    }

    [Fact]
    public async Task Live_change_reads_no_other_provider_but_a_reload_of_the_root_does()
    {
        var source = new SharedSettings();
        source.Set("Jobs:job:Cron=@hourly");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var settings = new ConfigurationManager();
        settings.AddInMemoryCollection().Add(source).AddCoordination(client, Settings, Soon);
        var reader = new SectionReader(settings.GetSection("Jobs"), settings, new SchedulingLog(null));
        Assert.Equal(["job"], Changes());

        int lists = source.Lists;
        await SetAsync(client, "new/cron", "@daily");
        await Wait.UntilAsync(() => settings["Jobs:new:cron"] is not null);
        Assert.Equal(["new"], Changes());
        Assert.Equal(lists, source.Lists);

        settings.AddInMemoryCollection();
        Assert.Contains("job", Changes());
        ((IConfigurationRoot)settings).Providers.Last().Set("Jobs:silent:Cron", "@daily");
        ((IConfigurationRoot)settings).Reload();
        Assert.Equal(["silent"], Changes());

        List<string> Changes() => reader.Refresh() is null ? [.. reader.TakeChanges().Select(static one => one.Name)] : [];
    }

    private static async Task<HealthReportEntry> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Single().Value;
}
