using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Contender;

/// <summary>Leads and owns partitions while all threads of the pool are blocked for good. It reports the cancellation of each, and
/// the client's warning about the pool.</summary>
internal sealed class StarvedServices(IContenderChannel channel) : ILoggerProvider, ILogger
{
    /// <summary>The names of the resources that select this behaviour and the transport.</summary>
    public const string OverTcp = "starved-tcp", ThroughOrleans = "starved-orleans";

    public const int Partitions = 3;

    private int _held;

    public async Task RunAsync(string resource, string servers)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(this);
        builder.Configuration["ConnectionStrings:Coordination"] = servers;
        if (resource == ThroughOrleans)
            builder.AddCoordinationOrleansClient("Coordination");
        else
            builder.AddCoordinationClient("Coordination");
        builder.Services.AddSingleton(this).AddLeaderElectedService<Leader>().AddHostedService<Owner>();
        using var host = builder.Build();
        await host.StartAsync(channel.Stopped);
        while (Volatile.Read(ref _held) < Partitions + 1)
            await Task.Delay(10, channel.Stopped);
        channel.Stopped.Register(host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication);
        StarvedHolder.StarvePool(() => channel.Send($"holds {resource} 1"));
        await Task.Delay(Timeout.Infinite);
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        string message = formatter(state, exception);
        if (message.Contains("thread pool is starved", StringComparison.Ordinal))
            channel.Send(message.Contains("cannot add threads", StringComparison.Ordinal) ? "warned of the limit" : "warned");
    }

    public void Dispose()
    {
    }

    // Each callback blocks, which must not hide the loss from the others.
    private Task HoldAsync(string name, CancellationToken token)
    {
        token.Register(() =>
        {
            channel.Send($"lost {name}");
            Thread.Sleep(Timeout.Infinite);
        });
        Interlocked.Increment(ref _held);
        return Task.Delay(Timeout.Infinite, CancellationToken.None);
    }

    private sealed class Leader(ICoordinationClient client, StarvedServices all) : LeaderElectedService(client, "/leader")
    {
        protected override Task LeadAsync(Leadership lead, CancellationToken cancellationToken) =>
            all.HoldAsync("lead", cancellationToken);
    }

    private sealed class Owner(ICoordinationClient client, StarvedServices all) : PartitionedService(client, "/parts", Partitions)
    {
        protected override Task OwnAsync(OwnedPartition partition, CancellationToken cancellationToken) =>
            all.HoldAsync($"partition-{partition.Index}", cancellationToken);
    }
}
