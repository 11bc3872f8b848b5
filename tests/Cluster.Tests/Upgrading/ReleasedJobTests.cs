using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Loader;
using Coordination.Client;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Instance = System.Func<
    string, System.Func<System.DateTimeOffset, long, System.Threading.Tasks.Task>, System.Threading.CancellationToken,
    System.Threading.Tasks.Task>;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>Instances of a release share a job with today's.</summary>
[Trait("Length", "long")]
public sealed class ReleasedJobTests
{
    [Fact]
    public async Task Upgrade_and_downgrade_run_each_tick_once_and_keep_its_state()
    {
        var released = Load(Path.GetDirectoryName((await ReleasedVersion.LatestAsync()).SiloAssembly)!);
        await using var silo = await SiloProcess.StartAsync(new SiloOptions());
        await using var client = await CoordinationClient.ConnectAsync(silo.HostAndPort);
        var job = new DistributedJobController(client, JobInstance.Path);
        var runs = new ConcurrentQueue<(DateTimeOffset Tick, long Run, Instance Owner)>();
        Instance current = JobInstance.RunAsync;

        await RunAsync(released);
        Assert.Contains(
            AssemblyLoadContext.GetLoadContext(released.Method.Module.Assembly)!.Assemblies,
            static assembly => assembly.GetName().Name == "Coordination.Client");
        foreach (var instances in (Instance[][])[[released, current], [current], [released]])
        {
            await job.RunAgainAsync(runs.Last(static run => run.Run == 0 && Fails(run.Tick)).Tick);
            await RunAsync(instances);
        }

        var scheduled = runs.Where(static run => run.Run == 0).Select(static run => run.Tick).ToList();
        Assert.Equal(scheduled.Select((_, index) => scheduled[0].AddMilliseconds(JobInstance.Interval * index)), scheduled);
        var repeated = runs.Where(static run => run.Run > 0).Select(static run => run.Tick).ToList();
        Assert.Equal(3, repeated.Count);
        var periods = (await job.GetStatusAsync()).Periods;
        Assert.Equal(
            scheduled.Select(tick => Fails(tick) && !repeated.Contains(tick) ? TickState.Failed : TickState.Succeeded),
            scheduled.Select(tick => periods.Single(period => period.From <= tick && tick < period.Until).State));

        async Task RunAsync(params Instance[] instances)
        {
            int before = runs.Count;
            using var stop = new CancellationTokenSource();
            Task[] running =
                [.. instances.Select(one => one(silo.HostAndPort, (tick, run) => WorkAsync(tick, run, one), stop.Token))];
            await Wait.UntilAsync(() => running.Any(static task => task.IsCompleted)
                || instances.All(one => runs.Skip(before).Count(run => run.Owner == one) >= 8));
            Assert.NotNull(await client.ExistsAsync($"{JobInstance.Path}/tick-record"));
            // Work that fails during a stop would start again.
            await job.PauseAsync();
            await Wait.UntilAsync(async () => await job.GetStatusAsync() is { Running: [], Requested: [] });
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(running));
            await job.ResumeAsync();
        }

        Task WorkAsync(DateTimeOffset tick, long run, Instance owner)
        {
            runs.Enqueue((tick, run, owner));
            return run == 0 && Fails(tick) ? throw new IOException() : Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Versions_depend_on_each_other_below_roots_and_rerun_together()
    {
        string folder = Path.GetDirectoryName((await ReleasedVersion.LatestAsync()).SiloAssembly)!;
        Instance[] extracts = [JobInstance.RunAsync, Load(folder)];
        Instance[] reports = [Load(folder, nameof(JobInstance.RunDependentAsync)), JobInstance.RunDependentAsync];
        await using var silo = await SiloProcess.StartAsync(new SiloOptions());
        await using var client = await CoordinationClient.ConnectAsync(silo.HostAndPort);
        using var stop = new CancellationTokenSource();
        var running = new List<Task>();
        foreach (var (root, extract, report) in ((string[])["/billing", ""]).Zip(extracts, reports))
        {
            var extracted = new ConcurrentDictionary<(DateTimeOffset, long), bool>();
            var reported = new ConcurrentQueue<(DateTimeOffset Tick, long Run, bool HasInput)>();
            running.Add(extract(silo.HostAndPort + root, ExtractAsync, stop.Token));
            await Wait.UntilAsync(() => !extracted.IsEmpty);
            running.Add(report(silo.HostAndPort + root, ReportAsync, stop.Token));
            await Wait.UntilAsync(() => reported.Count >= 5);
            var runs = await new DistributedJobController(client, $"{root}/job").RunAgainWithDependentsAsync(reported.First().Tick);
            Assert.Equal([$"{root}/job", $"{root}/report"], runs.Select(static run => run.Path));
            await Wait.UntilAsync(() => reported.Any(static one => one.Run == 1));
            Assert.All(reported, static one => Assert.True(one.HasInput));

            async Task ExtractAsync(DateTimeOffset tick, long run)
            {
                await Task.Delay(JobInstance.Interval / 4);
                extracted[(tick, run)] = true;
            }

            Task ReportAsync(DateTimeOffset tick, long run)
            {
                reported.Enqueue((tick, run, extracted.ContainsKey((tick, run))));
                return Task.CompletedTask;
            }
        }
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(running));
    }

    [Fact]
    public async Task Released_instance_shares_a_job_from_configuration_and_outlasts_its_removal()
    {
        var released = Load(Path.GetDirectoryName((await ReleasedVersion.LatestAsync()).SiloAssembly)!);
        await using var silo = await SiloProcess.StartAsync(new SiloOptions());
        await using var client = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = silo.HostAndPort, SessionTimeout = TimeSpan.FromSeconds(40) });
        var runs = new ConcurrentQueue<(DateTimeOffset Tick, bool IsReleased)>();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        using var entries = new ConfigurationManager();
        entries.AddInMemoryCollection([new("job:Cron", $"@every {JobInstance.Interval}ms"), new("job:Timeout", "30")]);
        builder.Services.AddSingleton(runs).AddCoordination(client)
            .AddRecurringJobs<RecordTick>(entries, new() { MissedTicks = MissedTickPolicy.RunAll, KeptResults = 10_000 }, "/jobs");
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => !runs.IsEmpty);
        using var stop = new CancellationTokenSource();
        var running = released($"{silo.HostAndPort}/jobs", RecordAsync, stop.Token);
        await Wait.UntilAsync(() => runs.SkipWhile(static run => !run.IsReleased).CountBy(static run => run.IsReleased)
            .Count(static owner => owner.Value >= 5) == 2);
        var job = new DistributedJobController(client, "/jobs/job");
        await Wait.UntilAsync(async () => (await job.GetStatusAsync()).EntryWarnings.Count == 1);
        Assert.NotNull(await client.ExistsAsync("/jobs/job/entry-section"));

        entries.Sources.Clear();
        await Wait.UntilAsync(async () => (await job.GetStatusAsync()).EntryWarnings.Count == 0);
        int before = runs.Count;
        await Wait.UntilAsync(() => runs.Skip(before).Count(static run => run.IsReleased) >= 5);
        await host.StopAsync();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        var ticks = runs.Select(static run => run.Tick).ToList();
        Assert.Equal(ticks.Select((_, index) => ticks[0].AddMilliseconds(JobInstance.Interval * index)), ticks);

        Task RecordAsync(DateTimeOffset tick, long run)
        {
            runs.Enqueue((tick, true));
            return Task.CompletedTask;
        }
    }

    private static bool Fails(DateTimeOffset tick) => tick.Millisecond == 0;

    // A second copy of this assembly binds to the released client.
    private static Instance Load(string folder, string method = nameof(JobInstance.RunAsync))
    {
        var context = new ReleasedClient(folder);
        return context.LoadFromAssemblyPath(typeof(JobInstance).Assembly.Location).GetType(typeof(JobInstance).FullName!)!
            .GetMethod(method, BindingFlags.Public | BindingFlags.Static)!.CreateDelegate<Instance>();
    }

    private sealed class RecordTick(ConcurrentQueue<(DateTimeOffset Tick, bool IsReleased)> runs) : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken)
        {
            runs.Enqueue((tick.Time, false));
            return Task.CompletedTask;
        }
    }

    private sealed class ReleasedClient(string folder) : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName assemblyName) =>
            assemblyName.Name is "Coordination.Client" or "Coordination.Protocol"
                ? LoadFromAssemblyPath(Path.Combine(folder, $"{assemblyName.Name}.dll"))
                : null;
    }

    private static class JobInstance
    {
        public const string Path = "/job";
        public const int Interval = 200;

        public static Task RunAsync(string servers, Func<DateTimeOffset, long, Task> work, CancellationToken stop) =>
            RunJobAsync(servers, Path, [], work, stop);

        public static Task RunDependentAsync(string servers, Func<DateTimeOffset, long, Task> work, CancellationToken stop) =>
            RunJobAsync(servers, "/report", [Path], work, stop);

        private static async Task RunJobAsync(
            string servers, string path, string[] dependencies, Func<DateTimeOffset, long, Task> work, CancellationToken stop)
        {
            await using var client = await CoordinationClient.ConnectAsync(
                new CoordinationClientOptions { ConnectionString = servers, SessionTimeout = TimeSpan.FromSeconds(40) }, stop);
            var options = new DistributedJobOptions { MissedTicks = MissedTickPolicy.RunAll, KeptResults = 10_000 };
            options = options with { DependsOn = dependencies };
            await new DistributedJob(client, path, JobSchedule.Every(TimeSpan.FromMilliseconds(Interval)), options)
                .RunAsync((tick, _) => work(tick.Time, tick.Run), stop);
        }
    }
}
