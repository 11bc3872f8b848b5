using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>Jobs that are invalid because of other instances, or because their expression needs a dialect.</summary>
public sealed class JobAdmissionTests(Servers servers) : ConfiguredJobTest(servers)
{
    // Tuesday without a dialect, and Monday in Quartz.
    private const string Ambiguous = "0 0 9 ? * 2";
    private const string Tuesday = "2026-01-06 09:00";

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Later_application_is_reported_and_runs_the_job_only_after_the_earlier_one(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        using var first = await StartEntryAsync<Work>(client, "invoices", "@hourly");
        await NextTickAsync(client, "job", "01:00");

        using var later = await StartEntryAsync<Import>(client, "carts", "40 * * * *");
        await ErrorsAsync(client, "job", "Import of the application 'carts': Work of the application 'invoices' has a job");
        await WarningAsync("does not run in this instance");

        // The rejected instance must not block a rolling restart of the first application.
        using var second = await StartEntryAsync<Work>(client, "invoices", "@hourly");
        await InstancesAsync(client, 2);
        await first.StopAsync();
        Clock.Set("01:00");
        Assert.Equal(typeof(Work), (await FinishNextAsync()).Class);
        await ExpectAsync(client, "01:00 Succeeded");

        await second.StopAsync();
        await NextTickAsync(client, "job", "01:40");
        await ErrorsAsync(client, "job");
        await later.StopAsync();
        await InstancesAsync(client, 0);
    }

    [Fact]
    public async Task Jobs_in_code_conflict_without_stopping_their_host()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var first = await StartCodeAsync<Idle>(client, "invoices", "@hourly");
        await NextTickAsync(client, "job", "01:00");

        using var later = await StartCodeAsync<OtherIdle>(client, "carts", "40 * * * *");

        await ErrorsAsync(client, "job", "give one of them another name or root");
        await NextTickAsync(client, "job", "01:00");
        await later.StopAsync();
        await ErrorsAsync(client, "job");
        await first.StopAsync();
    }

    [Fact]
    public async Task Instance_with_the_same_application_or_class_name_runs_the_job()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var withoutHost = await StartAsync(client, Named("as an instance of 0.8.0, it has no znode"));
        using var first = await StartCodeAsync<Idle>(client, "invoices", "40 * * * *");
        await NextTickAsync(client, "job", "00:40");

        using (var renamedClass = await StartCodeAsync<OtherIdle>(client, "invoices", "45 * * * *"))
        {
            await NextTickAsync(client, "job", "00:45");
            await renamedClass.StopAsync();
        }
        using var renamedApplication = await StartCodeAsync<Moved.Idle>(client, "billing", "50 * * * *");

        await NextTickAsync(client, "job", "00:50");
        await ErrorsAsync(client, "job");
        await Task.WhenAll(first.StopAsync(), renamedApplication.StopAsync());
    }

    [Fact]
    public async Task Instance_yields_to_an_application_that_came_while_it_had_no_session()
    {
        await using var network = Network(ServerKind.Silo);
        await using var cutOff = await ConnectAsync(Options(network));
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var first = await StartEntryAsync<Work>(cutOff, "invoices", "40 * * * *");
        await NextTickAsync(client, "job", "00:40");
        var session = cutOff.Session!;
        network.Refuse();
        await SessionEnder.CloseAsync(network, session);
        await InstancesAsync(client, 0);
        using var later = await StartEntryAsync<Import>(client, "carts", "@hourly");
        await NextTickAsync(client, "job", "01:00");

        network.Restore();

        await ErrorsAsync(client, "job", "Work of the application 'invoices': Import of the application 'carts' has a job");
        Clock.Set("01:00");
        Assert.Equal(typeof(Import), (await FinishNextAsync()).Class);
        await Task.WhenAll(first.StopAsync(), later.StopAsync());
    }

    [Fact]
    public async Task Change_to_an_ambiguous_expression_keeps_the_last_valid_schedule()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client);
        await AddAsync(client, "job", "01:00");

        await SetAsync(client, "job/cron", Ambiguous);

        await ErrorsAsync(client, "job", "but in Quartz on Mon");
        Assert.Empty((await new DistributedJobController(client, JobPath).GetStatusAsync()).EntryWarnings);
        Clock.Set("01:00");
        await FinishNextAsync();
        await ExpectAsync(client, "01:00 Succeeded");
        await SetAsync(client, "job/cron", $"cronos: {Ambiguous}");
        await NextTickAsync(client, "job", Tuesday);
        await ErrorsAsync(client, "job");
        await host.StopAsync();
    }

    [Fact]
    public async Task New_job_with_an_ambiguous_expression_is_invalid_and_leaves_no_znode()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartCodeAsync<Idle>(client, "invoices", Ambiguous);
        await ErrorsAsync(client, "job", "Put the dialect before it");
        await host.StopAsync();

        var job = new DistributedJob(client, JobPath, CronSchedule.Parse(Ambiguous), Named("a"));
        await Assert.ThrowsAsync<FormatException>(() => job.RunAsync(BlockAsync, default).WaitAsync(Soon));
        await Assert.ThrowsAsync<FormatException>(() => job.RunTickAsync(Clock.GetUtcNow(), BlockAsync).WaitAsync(Soon));
        await Assert.ThrowsAsync<FormatException>(() => job.RunNowAsync(BlockAsync).WaitAsync(Soon));
        Assert.Null(await client.ExistsAsync(JobPath));
    }

    [Fact]
    public async Task Stored_ambiguous_schedule_runs_also_after_its_file_was_incomplete()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, Named("earlier"), schedule: CronSchedule.Parse($"cronos: {Ambiguous}"))).DisposeAsync();
        Assert.Contains($"\"{Ambiguous} UTC\"", (await client.GetDataAsync(JobPath)).Text);
        var file = new SharedSettings();
        file.Set($"Jobs:job:Cron={Ambiguous}");
        using var host = await StartHostAsync(client, addSources: file.AddAsFile);
        await InstancesAsync(client, 1);

        file.Set("Jobs:job:Cron");
        await NextTickAsync(client, "job", null);
        file.Set($"Jobs:job:Cron={Ambiguous}");

        await NextTickAsync(client, "job", Tuesday);
        Clock.Set(Tuesday);
        await FinishNextAsync();
        await ExpectAsync(client, "09:00 Succeeded");
        await host.StopAsync();
    }

    private Task InstancesAsync(ICoordinationClient client, int count) => Wait.UntilAsync(async () =>
        (await client.GetChildrenAsync(JobPath)).Names.Count(static name => name.StartsWith(InstanceNode.Prefix)) == count);

    private Task<IHost> StartCodeAsync<TJob>(ICoordinationClient client, string application, string cron)
        where TJob : class, IRecurringJob => StartOwnHostAsync(client, builder =>
        {
            builder.Environment.ApplicationName = application;
            builder.Services.AddRecurringJob<TJob>(JobPath, cron);
        });

    private Task<IHost> StartEntryAsync<TJob>(ICoordinationClient client, string application, string cron)
        where TJob : class, IRecurringJob => StartOwnHostAsync(client, builder =>
        {
            builder.Environment.ApplicationName = application;
            builder.Configuration["Jobs:job:Cron"] = cron;
            builder.Services.AddRecurringJobs<TJob>(builder.Configuration.GetSection("Jobs"), null, Parent);
        });

    private class Idle : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class OtherIdle : Idle;

    private static class Moved
    {
        public sealed class Idle : JobAdmissionTests.Idle;
    }
}
