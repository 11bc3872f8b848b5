using System.Diagnostics.Metrics;
using Coordination.Client;
using Coordination.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Coordination.Providers.Records;

/// <summary>Finds the client of each provider, and owns those that it creates for connection strings.</summary>
internal sealed class RecordStores(IServiceProvider services) : IAsyncDisposable
{
    private readonly Dictionary<(string Servers, bool IsConfigured, string? Name), CoordinationClient> _clients = [];

    /// <exception cref="OrleansConfigurationException">The options are invalid, or their client is not registered.</exception>
    public RecordStore Open<TOptions>(string name = "")
        where TOptions : CoordinationProviderOptions
    {
        var options = services.GetRequiredService<IOptionsMonitor<TOptions>>().Get(name);
        string subject = name.Length == 0 ? typeof(TOptions).Name : $"{typeof(TOptions).Name} '{name}'";
        if (options.FindError() is { } error)
            throw new OrleansConfigurationException($"{subject}: {error}");
        var client = options.ConnectionString is { } servers
            ? Connect(servers, options, subject)
            : RegisteredClient.Get(services, options.ServiceKey, subject);
        return new RecordStore(client, options);
    }

    public async ValueTask DisposeAsync()
    {
        CoordinationClient[] clients;
        lock (_clients)
            clients = [.. _clients.Values];
        await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    private CoordinationClient Connect(string servers, CoordinationProviderOptions provider, string subject)
    {
        var defaults = new CoordinationClientOptions
        {
            ConnectionString = servers,
            LoggerFactory = services.GetService<ILoggerFactory>(),
            MeterFactory = services.GetService<IMeterFactory>(),
        };
        var ofApplication = services.GetService<ApplicationConnection>()?.Apply(services, defaults);
        bool isConfigured = ofApplication is null && provider.Configured.Servers == servers;
        var options = ofApplication ?? (isConfigured ? ReadOptions(provider, defaults) : CheckInCode(provider, defaults, subject));
        // Providers share a client only if they get the same login.
        var key = (servers, isConfigured, isConfigured ? provider.Configured.Name : null);
        try
        {
            lock (_clients)
                return _clients.GetValueOrDefault(key) ?? (_clients[key] = new CoordinationClient(options));
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException)
        {
            throw new OrleansConfigurationException($"{subject}: ConnectionString is invalid: {exception.Message}", exception);
        }
    }

    private CoordinationClientOptions ReadOptions(CoordinationProviderOptions provider, CoordinationClientOptions defaults) =>
        ClientSections.Of(services.GetRequiredService<IConfiguration>(), provider.Configured.Name).Apply(defaults, configure: null);

    private CoordinationClientOptions CheckInCode(
        CoordinationProviderOptions provider, CoordinationClientOptions defaults, string subject)
    {
        new ServersInCode(subject, "Remove its ConnectionString to use the application's client")
            .Check(services.GetService<IConfiguration>(), defaults with { DefaultAcl = provider.Acl });
        return defaults;
    }
}
