using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Medallion.Threading;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>The rows of the packages for DistributedLock and for hosting.</summary>
internal static class WrapperRows
{
    private const string Provider = nameof(CoordinationDistributedSynchronizationProvider);
    private const string Handle = nameof(CoordinationSynchronizationHandle);

    public static IEnumerable<RecipeRow> All =>
        Locks.Concat(Services).Select(static row => row with { MayIgnore = LockRows.IsOptional }).Append(Configuration);

    // All adapters share the code that acquires, so each row calls it in another form.
    private static RecipeRow[] Locks =>
    [
        new("blocking lock of DistributedLock", $"{Provider}.CreateLock {Handle}.Dispose", static (trial, _) =>
            Task.Factory.StartNew(
                () =>
                {
                    using var held = ProviderOf(trial).CreateLock("a").Acquire(Wait.Timeout);
                    HoldAsync(trial, held).GetAwaiter().GetResult();
                },
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)),
        new("reader and writer of DistributedLock", $"{Provider}.CreateReaderWriterLock {Handle}.DisposeAsync",
            static async (trial, caller) =>
            {
                var both = ProviderOf(trial).CreateReaderWriterLock("a");
                await using var held =
                    caller == 0 ? await both.AcquireWriteLockAsync() : await both.TryAcquireReadLockAsync(Wait.Timeout);
                await HoldAsync(trial, held);
            }),
        new("single attempt of DistributedLock", $"{Provider}.CreateSemaphore", static async (trial, _) =>
        {
            try
            {
                await using var held = await ProviderOf(trial).CreateSemaphore("a", 1).TryAcquireAsync();
                if (held is not null)
                    await HoldAsync(trial, held);
            }
            catch (ConnectionLossException) when (trial.HasEndedSession)
            {
                // The attempt has ended without a connection, so null would wrongly mean that the ticket has another holder.
            }
        }),
    ];

    private static RecipeRow[] Services =>
    [
        new("elected service", "LeaderElectedService.ExecuteAsync", static async (trial, _) =>
        {
            using var stop = new CancellationTokenSource();
            await RunAsync(new Elected(trial, stop), stop.Token);
        }),
        new("hosted job", "RecurringJobServiceCollectionExtensions.AddRecurringJob", static (trial, _) =>
            trial.RunUntilWorkStopsAsync(async stop =>
            {
                await using var services = new ServiceCollection().AddCoordination(trial.Client).AddSingleton(new Job(trial, stop))
                    .AddRecurringJob<Job>(
                        trial.Path, new OneTick(), new() { Logger = trial.Logger, MissedAfter = TimeSpan.FromDays(1) })
                    .BuildServiceProvider();
                await RunAsync((BackgroundService)services.GetRequiredService<IHostedService>(), stop.Token);
            }))
        {
            Prepare = OneTick.PrepareAsync,
        },
    ];

    private static RecipeRow Configuration => new(
        "configuration provider", "CoordinationConfigurationExtensions.AddCoordination", static async (trial, caller) =>
        {
            using var configuration = new ConfigurationManager();
            try
            {
                await Task.Factory.StartNew(
                    () => configuration.AddCoordination(trial.Client, trial.Path, Wait.Timeout),
                    CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
            catch (InvalidOperationException failure) when (failure.InnerException is CoordinationException cause)
            {
                Assert.Contains(trial.Path, failure.Message);
                throw cause;
            }
            Assert.Equal("first", configuration["key"]);
            await trial.Observer.CreateAsync($"{trial.Path}/{caller}", "later");
            await Wait.UntilAsync(() => configuration[$"{caller}"] == "later");
        })
    {
        Prepare = static async trial =>
        {
            await trial.Observer.CreateAsync(trial.Path);
            await trial.Observer.CreateAsync(trial.Path + "/key", "first");
        },
        MayIgnore = DataRows.IsRefresh,
    };

    private static CoordinationDistributedSynchronizationProvider ProviderOf(Trial trial) =>
        new(trial.Client) { Root = trial.Path };

    private static Task HoldAsync(Trial trial, IDistributedSynchronizationHandle? handle)
    {
        var held = Assert.IsType<CoordinationSynchronizationHandle>(handle).Held;
        return trial.HoldAsync(held.FencingToken, () => held.IsHeld);
    }

    // A host stops the application if the task fails.
    private static async Task RunAsync(BackgroundService service, CancellationToken stop)
    {
        using (service)
        {
            await service.StartAsync(stop);
            await service.ExecuteTask!;
        }
    }

    private sealed class Elected(Trial trial, CancellationTokenSource stop) : LeaderElectedService(trial.Client, trial.Path)
    {
        protected override async Task LeadAsync(Leadership lead, CancellationToken cancellationToken)
        {
            await trial.HoldAsync(lead.FencingToken, () => lead.IsHeld);
            await stop.CancelAsync();
        }
    }

    private sealed class Job(Trial trial, CancellationTokenSource stop) : IRecurringJob
    {
        public async Task RunAsync(JobTick tick, CancellationToken cancellationToken)
        {
            await trial.HoldAsync(tick.FencingToken, () => tick.IsHeld);
            tick.MarkComplete();
            await stop.CancelAsync();
        }
    }
}
