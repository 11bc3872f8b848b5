using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>Which entry has which job depends on the configuration and the stored jobs, not on the history of a process.</summary>
public sealed class JobIdentityTests(Servers servers) : ConfiguredJobTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo, false)]
    [InlineData(ServerKind.Silo, true)]
    [InlineData(ServerKind.ZooKeeper, false)]
    public async Task New_entry_takes_the_job_of_another_section_only_after_its_removal(ServerKind kind, bool isTreeDeleted)
    {
        await using var client = await ConnectAsync(kind);
        await SetAsync(client, "job/cron", "@hourly", "imports");
        using (var first = await StartHostAsync(client))
        {
            await NextTickAsync(client, "job", "01:00");
            await SetAsync(client, "job/cron", "@hourly");
            await ErrorsAsync(client, "job", "Jobs:job: another job has the path");
            if (isTreeDeleted)
                await client.DeleteRecursiveAsync(JobPath);
            await Wait.UntilAsync(async () => await client.ExistsAsync($"{JobPath}/{JobZnodes.OwnerName}") is not null);
            await NextTickAsync(client, "job", "01:00");
            await first.StopAsync();
        }
        using var second = await StartHostAsync(client);
        Clock.Set("01:00");
        Assert.Equal(typeof(Import), (await FinishNextAsync()).Class);
        await ExpectAsync(client, "01:00 Succeeded");

        await client.DeleteRecursiveAsync($"{Settings}/imports/job");
        await ErrorsAsync(client, "job");
        await NextTickAsync(client, "job", "02:00");
        Clock.Set("02:00");
        Assert.Equal(typeof(Work), (await FinishNextAsync()).Class);
        await second.StopAsync();
    }

    [Fact]
    public async Task Entry_that_was_never_valid_keeps_no_other_from_its_path()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await SetAsync(client, "job/cron", "oops");
        using var host = await StartHostAsync(client);
        await ErrorsAsync(client, "job", "oops");
        await SetAsync(client, "job/cron", "@hourly", "imports");
        await NextTickAsync(client, "job", "01:00");
        await client.DeleteRecursiveAsync($"{Settings}/jobs/job");
        await ErrorsAsync(client, "job");
        Clock.Set("01:00");
        Assert.Equal(typeof(Import), (await FinishNextAsync()).Class);
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Override_in_another_case_keeps_the_job_and_its_dependents(bool isOverrideFirst)
    {
        var file = new SharedSettings();
        file.Set("Jobs:Extract:Cron=@hourly", "Jobs:job:Cron=@hourly", "Jobs:job:DependsOn=Extract");
        await using var client = await ConnectAsync(ServerKind.Silo);
        string name = isOverrideFirst ? "extract" : "Extract";
        if (isOverrideFirst)
            await SetAsync(client, "extract/table", "live");
        using (var first = await StartHostAsync(client, addSources: file.AddAsFile))
        {
            await NextTickAsync(client, name, "01:00");
            await NextTickAsync(client, "job", "01:00");
            await SetAsync(client, "extract/table", "live");
            await Wait.UntilAsync(() => JobsOf(first).Exists(static job => job.Entry.Name == "extract"));
            await first.StopAsync();
        }
        using var second = await StartHostAsync(client, addSources: file.AddAsFile);
        Clock.Set("01:00");
        var extract = await FinishNextAsync();
        Assert.Equal((name, "live"), (extract.Job.Name, extract.Job.Settings["Table"]));
        Assert.Equal("job", (await FinishNextAsync()).Job.Name);
        Assert.Equal([name, "fixed", "job"], (await client.GetChildrenAsync(Parent)).Names.Order(StringComparer.OrdinalIgnoreCase));
        await second.StopAsync();
    }

    [Theory]
    [InlineData("Jobs:orders", "Orders removed, orders", "orders")]
    [InlineData("Jobs:Orders", "Orders removed, orders", "orders")]
    [InlineData("Jobs:orders", "Orders, orders", "orders")]
    [InlineData("Jobs:Orders, Imports:orders", "Orders, orders", "Orders, orders")]
    [InlineData("Jobs:Orders, Imports:orders", "orders", "Orders, orders")]
    [InlineData("Jobs:orders, Imports:orders", "orders Imports", ", orders")]
    [InlineData("Jobs:orders", "orders Renamed", "orders")]
    public void Jobs_of_released_instances_keep_their_paths(string entries, string jobs, string expected)
    {
        var claims = entries.Split(", ").Select(static entry => entry.Split(':'))
            .Select(static entry => new JobClaim(entry[0], entry[1], "@daily", Running: null));
        var stored = jobs.Split(", ").Select(static job => job.Split(' ')).Select(static job =>
            new StoredJob(job[0], "@daily", job is [_, "removed"], job is [_, not "removed" and var section] ? section : null, 0));
        Assert.Equal(expected, string.Join(", ", JobPlacement.Choose([.. claims], [.. stored], [])));
    }

    [Fact]
    public async Task Instances_that_spell_new_entries_differently_create_one_job_for_each()
    {
        var (upper, lower) = (new SharedSettings(), new SharedSettings());
        upper.Set([.. Enumerable.Range(0, 20).Select(static job => $"Jobs:JOB{job}:Cron=@daily")]);
        lower.Set([.. Enumerable.Range(0, 20).Select(static job => $"Jobs:job{job}:Cron=@daily")]);
        await using var client = await ConnectAsync(ServerKind.Silo);
        var hosts = await Task.WhenAll(new[] { upper, lower }.Select(
            file => Task.Run(() => StartHostAsync(client, addSources: file.AddAsFile))));
        using IHost one = hosts[0], two = hosts[1];
        await Wait.UntilAsync(() => hosts.All(static host => JobsOf(host).Count == 20));
        Assert.Equal(20, hosts.SelectMany(JobsOf).DistinctBy(static job => job.Recipe.Path).Count());
        await Task.WhenAll(one.StopAsync(), two.StopAsync());
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Instance_with_a_history_has_the_jobs_of_a_new_one()
    {
        int first = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_TEST_SEED"), out int set) ? set : 1;
        await using var client = await ConnectAsync(ServerKind.Silo);
        foreach (int seed in Enumerable.Range(first, 25))
        {
            await CompareAsync(client, seed);
            await client.DeleteRecursiveAsync(Settings);
            await client.DeleteRecursiveAsync(Parent);
        }
    }

    private async Task CompareAsync(CoordinationClient client, int seed)
    {
        var history = new RandomHistory(client, Settings, seed);
        await client.EnsurePathAsync(Settings);
        var veteran = await StartHostAsync(client, addSources: history.AddSources);
        for (int step = 0; step < 60; step++)
        {
            bool restarts = await history.StepAsync();
            if (!restarts)
                continue;
            await veteran.StopAsync();
            veteran.Dispose();
            veteran = await StartHostAsync(client, addSources: history.AddSources);
        }
        using var disposal = veteran;
        history.Recover();
        using var fresh = await StartHostAsync(client, addSources: history.AddSources);
        var final = fresh.Services.GetRequiredService<IConfiguration>();
        string? difference = null;
        await Wait.UntilAsync(
            async () => (difference = await FindDifferenceAsync(client, history, final, JobsOf(veteran), JobsOf(fresh)))
                is null,
            () => $"COORDINATION_TEST_SEED={seed}: {difference}\n{string.Join('\n', history.Trace)}");
        await Task.WhenAll(veteran.StopAsync(), fresh.StopAsync());
    }

    private async Task<string?> FindDifferenceAsync(
        CoordinationClient client, RandomHistory history, IConfiguration final, List<RunningDefinition> veteran,
        List<RunningDefinition> fresh)
    {
        var entries = final.GetSection("Jobs").GetChildren().Concat(final.GetSection("Imports").GetChildren()).ToList();
        // The only exception: a running instance keeps the last valid settings of an invalid entry.
        veteran.RemoveAll(job => EntryOf(job) is { } entry && !history.IsValid(entry));
        if (Describe(veteran) != Describe(fresh))
            return $"the veteran has\n{Describe(veteran)}\nbut a new instance has\n{Describe(fresh)}";
        foreach (var entry in entries.Where(history.IsValid))
        {
            var job = fresh.Find(job => EntryOf(job) == entry);
            bool hasRival = entries.Exists(other => other != entry && IsSame(other.Key, entry.Key));
            if (job is null ? !hasRival : ValuesOf(job.Entry.ToSettings()) != ValuesOf(entry))
                return $"{entry.Path} does not run with its values";
        }
        foreach (var job in fresh)
        {
            var znode = await OptionalRead.DataAsync(client, job.Recipe.Path, default);
            if (JobState.TryParse(znode.GetValueOrDefault().Data.Span)?.Schedule != job.Recipe.Schedule.ToString())
                return $"{job.Recipe.Path} has another stored schedule";
        }
        var children = await OptionalRead.ChildrenAsync(client, Parent, default);
        return children.Count(static name => IsSame(name, RandomHistory.OnlyInJobs)) > 1 ? "a job has moved" : null;

        IConfigurationSection? EntryOf(RunningDefinition job) =>
            entries.Find(entry => IsSame(entry.Path, job.Section.PathOf(job.Entry)));
    }

    private static bool IsSame(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);

    private static string ValuesOf(IConfiguration entry) => $"{entry["cron"]}|{entry["table"]}|{entry["dependsOn"]}";

    private static string Describe(IEnumerable<RunningDefinition> jobs) => string.Join('\n', jobs.Select(static job =>
        $"{job.Recipe.Path} of {job.Section.Path}: {job.Recipe.Schedule} after {string.Concat(job.Recipe.DependencyPaths)} "
        + ValuesOf(job.Entry.ToSettings())).Order(StringComparer.Ordinal));
}
