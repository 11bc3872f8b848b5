using System.Threading.Channels;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>Shared parts of the tests with hosts that run the jobs of the sections <c>Jobs</c> and <c>Imports</c>.</summary>
public abstract class ConfiguredJobTest(Servers servers) : JobTest(servers)
{
    /// <summary>The root of the live configuration.</summary>
    protected string Settings { get; } = NewPath();

    protected string Parent => Sibling("").TrimEnd('/');

    private protected Channel<Call> Calls { get; } = Channel.CreateUnbounded<Call>();

    private protected RecordedLog Log { get; } = new();

    private protected static List<RunningDefinition> JobsOf(IHost host) =>
        [.. host.Services.GetServices<IHostedService>().OfType<RecurringJobService>().Single().ConfiguredJobs];

    /// <summary>Starts a host whose live configuration overrides its other sources.</summary>
    protected Task<IHost> StartHostAsync(
        ICoordinationClient client, DistributedJobOptions? defaults = null, int? limit = null,
        Action<IConfigurationBuilder>? addSources = null) => StartOwnHostAsync(client, builder =>
    {
        addSources?.Invoke(builder.Configuration);
        builder.Configuration.AddCoordination(client, Settings, Soon);
        builder.Services.Configure<CoordinationHostOptions>(options => options.MaxRunningJobs = limit)
            .AddRecurringJobs<Work>(builder.Configuration.GetSection("Jobs"), defaults, Parent)
            .AddRecurringJobs<Import>(builder.Configuration.GetSection("Imports"), defaults, Parent)
            .AddRecurringJob<Work>(Sibling("fixed"), "@yearly");
    });

    protected async Task<IHost> StartOwnHostAsync(ICoordinationClient client, Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddFilter("Microsoft", LogLevel.None).AddProvider(Log);
        builder.Services.AddSingleton(Calls).AddSingleton<TimeProvider>(Clock).AddCoordination(client);
        configure(builder);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    protected async Task SetAsync(CoordinationClient client, string key, string value, string section = "jobs")
    {
        await client.EnsurePathAsync($"{Settings}/{section}/{key}");
        await client.SetDataAsync($"{Settings}/{section}/{key}", value);
    }

    protected async Task AddAsync(CoordinationClient client, string name, string firstTick)
    {
        await SetAsync(client, $"{name}/cron", "@hourly");
        await NextTickAsync(client, name, firstTick);
    }

    protected async Task RemoveAsync(CoordinationClient client, string name)
    {
        await client.DeleteRecursiveAsync($"{Settings}/jobs/{name}");
        await NextTickAsync(client, name, null);
    }

    protected Task NextTickAsync(ICoordinationClient client, string name, string? time) => Wait.UntilAsync(async () =>
        await OptionalRead.DataAsync(client, Sibling(name), default) is { } znode && JobState.TryParse(znode.Data.Span) is { } state
        && state.Next == (time is null ? (DateTimeOffset?)null : At(time)));

    protected Task WarningAsync(string part) => Wait.UntilAsync(
        () => Log.Warnings.Any(line => line.Contains(part, StringComparison.Ordinal)),
        () => $"the warnings are: {string.Join('\n', Log.Warnings)}");

    /// <summary>Waits until a job has exactly one error for each part.</summary>
    protected Task ErrorsAsync(ICoordinationClient client, string name, params string[] parts) => Wait.UntilAsync(async () =>
        await OptionalRead.ChildrenAsync(client, Sibling(name), default) is var children
        && children.Count(EntryProblem.IsName) == parts.Length
        && await new DistributedJobController(client, Sibling(name)).GetStatusAsync() is var status
        && parts.All(part => status.NeedsAttention && status.EntryErrors.Any(error => error.Contains(part))));

    private protected Task<Call> NextAsync() => Wait.ForAsync(Calls.Reader.ReadAsync().AsTask());

    /// <summary>Lets the next attempt succeed.</summary>
    private protected async Task<Call> FinishNextAsync()
    {
        var call = await NextAsync();
        call.End.SetResult();
        return call;
    }

    private protected sealed record Call(ConfiguredJob Job, JobTick Tick, Type Class)
    {
        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private protected class Work(ConfiguredJob job, Channel<Call> calls) : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken)
        {
            var call = new Call(job, tick, GetType());
            calls.Writer.TryWrite(call);
            return call.End.Task.WaitAsync(cancellationToken);
        }
    }

    private protected sealed class Import(ConfiguredJob job, Channel<Call> calls) : Work(job, calls);
}
