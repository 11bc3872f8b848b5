using Coordination.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Scheduler.Coordinating;

/// <summary>How the scheduler reaches the service: the section <c>Coordination</c>, whose <c>Transport</c> is the one line
/// that chooses between ZooKeeper's protocol and Orleans.</summary>
internal sealed class CoordinationConnection : IAsyncDisposable
{
    private readonly IHost? _orleans;

    private CoordinationConnection(ICoordinationClient client, IHost? orleans = null)
    {
        Client = client;
        _orleans = orleans;
    }

    /// <summary>The client, which connects by itself.</summary>
    public ICoordinationClient Client { get; }

    /// <summary>Makes the client.</summary>
    /// <param name="configuration">What is configured.</param>
    /// <param name="loggerFactory">Where it logs.</param>
    /// <param name="cancellationToken">Ends the wait for an Orleans cluster.</param>
    public static async Task<CoordinationConnection> OpenAsync(
        IConfiguration configuration, ILoggerFactory loggerFactory, CancellationToken cancellationToken = default)
    {
        var section = configuration.GetRequiredSection("Coordination");
        var options = new CoordinationClientOptions
        {
            ConnectionString = ConnectionString(configuration),
            SessionTimeout = TimeSpan.FromSeconds(section.GetValue("SessionTimeoutSeconds", 10.0)),
            LoggerFactory = loggerFactory,
        };
        return section["Transport"] switch
        {
            "zookeeper" => new CoordinationConnection(new CoordinationClient(options)),
            "orleans" => await ConnectThroughOrleansAsync(section, options, cancellationToken),
            var other => throw new InvalidOperationException(
                $"Coordination:Transport is '{other}', and can be zookeeper or orleans"),
        };
    }

    /// <summary>Where the service is.</summary>
    public static string ConnectionString(IConfiguration configuration) =>
        configuration["Coordination:ConnectionString"]
        ?? throw new InvalidOperationException("Coordination:ConnectionString is missing");

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        if (_orleans is null)
            return;
        await _orleans.StopAsync();
        _orleans.Dispose();
    }

    // A host of its own, because the node reads its configuration from znodes before its host exists.
    private static async Task<CoordinationConnection> ConnectThroughOrleansAsync(
        IConfigurationSection section, CoordinationClientOptions options, CancellationToken cancellationToken)
    {
        string cluster = section["Cluster"] is { } name ? $";Cluster={name}" : "";
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IHostLifetime, LifetimeWithoutSignals>().AddSingleton(options.LoggerFactory!);
        builder.AddCoordinationOrleansClient((section["Gateways"] ?? "127.0.0.1:30000") + cluster, _ => options);
        var host = builder.Build();
        try
        {
            await host.StartAsync(cancellationToken);
            return new CoordinationConnection(host.Services.GetRequiredService<ICoordinationClient>(), host);
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    // The default lifetime handles SIGTERM for this host alone. A signal before the start of the program's own host would be lost.
    private sealed class LifetimeWithoutSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
