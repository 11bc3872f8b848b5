using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;
using Microsoft.Extensions.DependencyInjection;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>The author of an entry sees its problems in the status of its job.</summary>
public sealed class EntryProblemTests(Servers servers) : ConfiguredJobTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Error_is_shown_until_it_is_corrected_also_during_a_pause(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        using var host = await StartHostAsync(client);
        var job = new DistributedJobController(client, JobPath);
        await SetAsync(client, "job/table", "orders");
        await ErrorsAsync(client, "job", "Jobs:job: Cron is missing");
        Assert.Contains("correct Jobs:job", (await Assert.ThrowsAsync<InvalidOperationException>(() => job.PauseAsync())).Message);
        await AddAsync(client, "job", "01:00");
        await ErrorsAsync(client, "job");

        await job.PauseAsync();
        await client.DeleteAsync($"{Settings}/jobs/job/cron");
        await ErrorsAsync(client, "job", "Cron is missing");
        await RemoveAsync(client, "job");
        await ErrorsAsync(client, "job");
        await host.StopAsync();
    }

    [Fact]
    public async Task Missing_cron_of_a_new_entry_is_logged_only_if_it_stays_missing()
    {
        var clock = new ManualTimeProvider();
        clock.Advance(TimeSpan.FromMinutes(10));
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartOwnHostAsync(client, builder =>
        {
            builder.Configuration.AddCoordination(client, Settings, Soon);
            builder.Services.AddSingleton<TimeProvider>(clock)
                .AddRecurringJobs<Work>(builder.Configuration.GetSection("Jobs"), null, Parent);
        });
        foreach (string name in (string[])["job", "forgotten"])
        {
            await SetAsync(client, $"{name}/table", "orders");
            await ErrorsAsync(client, name, "Cron is missing");
        }
        await AddAsync(client, "job", "01:00");
        Assert.Empty(Log.Warnings);

        clock.Advance(TimeSpan.FromSeconds(30));

        await WarningAsync("Cron is missing");
        Assert.Contains("Jobs:forgotten", Assert.Single(Log.Warnings));
        await client.DeleteAsync($"{Settings}/jobs/job/cron");
        await WarningAsync("Jobs:job is invalid");
        await host.StopAsync();
    }

    [Theory]
    [InlineData("job", "job")]
    [InlineData("a/b", "a%2Fb")]
    [InlineData("..", "%2E%2E")]
    public async Task Entry_that_was_never_valid_leaves_no_znode(string name, string path)
    {
        var file = new SharedSettings();
        file.Set($"Jobs:{name}:Cron=oops");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, addSources: file.AddAsFile);
        await ErrorsAsync(client, path, $"Jobs:{name}: ");
        file.Set($"Jobs:{name}:Cron");
        await Wait.UntilAsync(async () => await client.ExistsAsync(Sibling(path)) is null);
        await host.StopAsync();
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Instances_that_disagree_write_once_and_each_error_ends_with_its_last_instance()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var other = await ConnectAsync(ServerKind.Silo);
        using var valid = await StartHostAsync(client, addSources: FileWith("Jobs:job:Cron=@hourly").AddAsFile);
        await NextTickAsync(client, "job", "01:00");
        using var first = await StartHostAsync(client, addSources: FileWith("Jobs:job:Cron=oops").AddAsFile);
        await ErrorsAsync(client, "job", "oops");
        using var same = await StartHostAsync(other, addSources: FileWith("Jobs:job:Cron=oops").AddAsFile);
        using var different = await StartHostAsync(other, addSources: FileWith("Jobs:job:Cron=typo").AddAsFile);
        using var rival = await StartHostAsync(other, addSources: FileWith("Imports:job:Cron=@hourly").AddAsFile);
        await ErrorsAsync(client, "job", "oops", "typo");

        // Instances react to each other after a delay, so a loop would change the job in each period.
        await Wait.UntilAsync(async () =>
        {
            var before = await client.ExistsAsync(JobPath);
            await Task.Delay(3 * Client.Hosting.EntryReport.RecreationDelay);
            return before == await client.ExistsAsync(JobPath);
        });
        await Task.WhenAll(first.StopAsync(), different.StopAsync());
        await ErrorsAsync(client, "job", "oops");
        await same.StopAsync();
        await ErrorsAsync(client, "job");
        await Task.WhenAll(valid.StopAsync(), rival.StopAsync());
    }

    [Fact]
    public async Task Error_returns_after_the_end_of_the_session()
    {
        await using var network = Network(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(network));
        await using var reader = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, addSources: FileWith("Jobs:job:Cron=oops").AddAsFile);
        await ErrorsAsync(reader, "job", "oops");
        await SessionEnder.EndAsync(network, client.Session!);
        await ErrorsAsync(reader, "job", "oops");
        await host.StopAsync();
    }

    [Fact]
    public async Task List_in_one_dependency_is_rejected_unless_a_job_has_that_name()
    {
        var file = FileWith("Jobs:a:Cron=@daily", "Jobs:b:Cron=@daily", "Jobs:job:Cron=@daily", "Jobs:job:DependsOn=a, b");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, addSources: file.AddAsFile);
        await ErrorsAsync(client, "job", "such as DependsOn:0 and DependsOn:1");
        file.Set("Jobs:job:DependsOn", "Jobs:job:DependsOn:0=a", "Jobs:job:DependsOn:1=b");
        await DependsOnAsync("a", "b");
        file.Set("Jobs:job:DependsOn:1=b, c", "Jobs:b, c:Cron=@daily");
        await DependsOnAsync("a", "b, c");
        await host.StopAsync();

        Task DependsOnAsync(params string[] names) =>
            Wait.UntilAsync(() => JobsOf(host).Exists(job => job.Recipe.DependencyPaths.SequenceEqual(names.Select(Sibling))));
    }

    [Fact]
    public async Task Znodes_with_one_key_and_two_values_are_rejected_until_one_is_deleted()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client);
        await AddAsync(client, "job", "01:00");
        await SetAsync(client, "JOB/cron", "30 1 * * *");
        await ErrorsAsync(client, "job", "cron has different values in two znodes, because keys ignore case: delete one");
        await client.DeleteAsync($"{Settings}/jobs/job/cron");
        await NextTickAsync(client, "job", "01:30");
        await host.StopAsync();
    }

    [Fact]
    public async Task Document_is_reported_until_keys_replace_it()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client);
        await SetAsync(client, "job", """{ "cron": "@hourly" }""");
        await WarningAsync("replace it with a key for each setting");
        await Wait.UntilAsync(HasProblemAsync);

        await SetAsync(client, "job", "");
        await AddAsync(client, "job", "01:00");

        await Wait.UntilAsync(async () => !await HasProblemAsync());
        await host.StopAsync();

        async Task<bool> HasProblemAsync() => (await OptionalRead.ChildrenAsync(client, JobPath, default)).Any(EntryProblem.IsName);
    }

    [Fact]
    public async Task Removed_job_runs_on_request_when_its_entry_is_added_again()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client);
        await AddAsync(client, "job", "01:00");
        await RemoveAsync(client, "job");
        var job = new DistributedJobController(client, JobPath);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => job.FillAsync(At("00:00"), At("00:00")));
        Assert.Contains("add its entry again", failure.Message);

        await AddAsync(client, "job", "01:00");
        await job.FillAsync(At("00:00"), At("00:00"));

        await FinishNextAsync();
        await ExpectAsync(client, "00:00 Succeeded");
        await host.StopAsync();
    }

    [Fact]
    public async Task Entry_whose_path_is_taken_runs_with_another_name()
    {
        var file = FileWith("Jobs:fixed:Cron=@hourly");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, addSources: file.AddAsFile);
        await ErrorsAsync(client, "fixed", "rename the entry");
        file.Set("Jobs:fixed:Cron", "Jobs:job:Cron=@hourly");
        await NextTickAsync(client, "job", "01:00");
        await ErrorsAsync(client, "fixed");
        await NextTickAsync(client, "fixed", "2027-01-01");
        await host.StopAsync();
    }

    [Fact]
    public async Task Ambiguous_start_becomes_valid_when_it_has_passed()
    {
        var file = FileWith("Jobs:job:Cron=CRON_TZ=Asia/Tokyo 0 * * * *", "Jobs:job:StartAt=2026-01-01T01:10");
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, addSources: file.AddAsFile);
        await ErrorsAsync(client, "job", "it needs an offset");
        Clock.Set("01:20");
        await NextTickAsync(client, "job", "02:00");
        await host.StopAsync();
    }

    private static SharedSettings FileWith(params string[] pairs)
    {
        var file = new SharedSettings();
        file.Set(pairs);
        return file;
    }
}
