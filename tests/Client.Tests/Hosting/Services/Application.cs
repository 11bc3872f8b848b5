using System.Collections.Concurrent;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Hosting.Services;

/// <summary>An application with one hosted service of each kind, whose work the test supplies.</summary>
internal sealed class Application : IAsyncDisposable
{
    public const string Leader = "leader", Partition = "partition", Job = "job", Worker = "worker";

    private readonly IHost _host;
    private readonly Func<Application, string, CancellationToken, Task> _work;
    private readonly ConcurrentDictionary<string, int> _counts = new();
    private bool _isStopped;

    /// <param name="transport">The transport.</param>
    /// <param name="servers">The client ports or the gateways.</param>
    /// <param name="work">Runs for each lead, partition, tick and element, with the kind of the service.</param>
    /// <param name="configure">Changes the services.</param>
    public Application(
        Transport transport, string servers, Func<Application, string, CancellationToken, Task> work,
        Action<IServiceCollection>? configure = null)
    {
        _work = work;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(Log);
        builder.Configuration["ConnectionStrings:Coordination"] = $"{servers}/{transport}";
        builder.Configuration["Coordination:Client:SessionTimeout"] = "00:00:40";
        if (transport == Transport.Orleans)
            builder.AddCoordinationOrleansClient("Coordination");
        else
            builder.AddCoordinationClient("Coordination");
        builder.Services.AddSingleton(this).AddLeaderElectedService<LeaderService>().AddHostedService<PartitionService>()
            .AddRecurringJob<Work>($"/{Job}", "@every 1s").AddQueueWorker<Work>(Worker);
        configure?.Invoke(builder.Services);
        _host = builder.Build();
    }

    public RecordedLog Log { get; } = new();

    public IServiceProvider Services => _host.Services;

    public ICoordinationClient Client => Services.GetRequiredService<ICoordinationClient>();

    public IHostApplicationLifetime Lifetime => Services.GetRequiredService<IHostApplicationLifetime>();

    public bool IsStopping => Lifetime.ApplicationStopping.IsCancellationRequested;

    public int this[string what] => _counts.GetValueOrDefault(what);

    public void Count(string what) => _counts.AddOrUpdate(what, 1, static (_, count) => count + 1);

    public Task StartAsync() => Wait.ForAsync(_host.StartAsync());

    /// <summary>Stops the host, which throws the failure of a service that has stopped it.</summary>
    public Task StopAsync()
    {
        _isStopped = true;
        return Wait.ForAsync(_host.StopAsync());
    }

    public Task UntilAsync(Func<bool> condition, string what) => Wait.UntilAsync(
        condition, () => $"timeout while waiting for {what}. The warnings are:\n{string.Join('\n', Log.Warnings.TakeLast(30))}");

    public async ValueTask DisposeAsync()
    {
        if (!_isStopped)
            await StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    private sealed class LeaderService(ICoordinationClient client, Application application)
        : LeaderElectedService(client, $"/{Leader}")
    {
        protected override Task LeadAsync(Leadership lead, CancellationToken cancellationToken) =>
            application._work(application, Leader, cancellationToken);
    }

    private sealed class PartitionService(ICoordinationClient client, Application application)
        : PartitionedService(client, $"/{Partition}", 1)
    {
        protected override Task OwnAsync(OwnedPartition partition, CancellationToken cancellationToken) =>
            application._work(application, Partition, cancellationToken);
    }

    private sealed class Work(Application application) : IRecurringJob, IQueueWorker
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken) =>
            application._work(application, Job, cancellationToken);

        public Task ProcessAsync(QueueItem item, CancellationToken cancellationToken) =>
            application._work(application, Worker, cancellationToken);
    }
}
