using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Hosting;

/// <summary>Jobs and queue workers while a later service of the application starts.</summary>
public sealed class StartTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();
    private readonly Work _work = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Work_begins_only_after_a_successful_start(bool succeeds)
    {
        using var host = Build(static _ => { });
        var starting = host.StartAsync();
        await host.Services.GetRequiredKeyedService<DistributedQueue>(_path).PutAsync(default);
        await Wait.ForAsync(_work.Migrates.Task);
        await Wait.AssertPendingAsync(_work.Ticked.Task, _work.Processed.Task);
        Assert.Null(await host.Services.GetRequiredService<ICoordinationClient>().ExistsAsync($"{_path}/job"));
        if (succeeds)
        {
            _work.Migration.SetResult();
            await Wait.ForAsync(Task.WhenAll(starting, _work.Ticked.Task, _work.Processed.Task));
        }
        else
        {
            _work.Migration.SetException(new IOException());
            await Assert.ThrowsAsync<IOException>(() => starting);
        }
        await Wait.ForAsync(host.StopAsync());
        Assert.Equal((succeeds, succeeds), (_work.Ticked.Task.IsCompleted, _work.Processed.Task.IsCompleted));
    }

    [Fact]
    public async Task Option_lets_the_start_wait_for_work()
    {
        using var host = Build(static options => options.WaitForApplicationStarted = false);
        var starting = host.StartAsync();
        await host.Services.GetRequiredKeyedService<DistributedQueue>(_path).PutAsync(default);
        await Wait.ForAsync(Task.WhenAll(_work.Ticked.Task, _work.Processed.Task));
        _work.Migration.SetResult();
        await Wait.ForAsync(starting);
        await host.StopAsync();
    }

    private IHost Build(Action<CoordinationHostOptions> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddClient(builder, ServerKind.Silo);
        builder.Services.Configure(configure).AddSingleton(_work).AddQueueWorker<Work>(_path)
            .AddRecurringJob<Work>($"{_path}/job", JobSchedule.Every(TimeSpan.FromSeconds(0.1))).AddHostedService(_ => _work);
        return builder.Build();
    }

    private sealed class Work : IRecurringJob, IQueueWorker, IHostedService
    {
        public TaskCompletionSource Ticked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Processed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Migrates { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Migration { get; } = new();

        public Task RunAsync(JobTick tick, CancellationToken cancellationToken) => Task.FromResult(Ticked.TrySetResult());

        public Task ProcessAsync(QueueItem item, CancellationToken cancellationToken) => Task.FromResult(Processed.TrySetResult());

        public Task StartAsync(CancellationToken cancellationToken)
        {
            Migrates.SetResult();
            return Migration.Task;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
