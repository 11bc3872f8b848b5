using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Hosting;

/// <summary>The call that adds an application's client, with either transport. Live configuration connects as it does.</summary>
/// <param name="name">The name of the connection string; null if the call has the string itself.</param>
/// <param name="isTcp">Whether the client connects without Orleans.</param>
/// <param name="read">Reads the target from the present configuration.</param>
internal sealed class ClientRegistration(string? name, bool isTcp, Func<ClientTarget> read)
{
    internal const string DefaultName = "Coordination";

    // A change of the Properties of a configuration would load all its sources again.
    private static readonly ConditionalWeakTable<IConfiguration, ClientRegistration> s_byConfiguration = [];

    private Func<ClientTarget> Read => read;

    /// <summary>Finds the servers to which live configuration connects from now on.</summary>
    /// <returns>Null if it keeps its connection, or uses the application's client.</returns>
    internal static ClientTarget? FindTarget(IConfiguration configuration, SettingsState state)
    {
        string? servers = configuration.GetConnectionString(DefaultName);
        s_byConfiguration.TryGetValue(configuration, out var own);
        return SettingsRoutes.Choose(state, own?.FactsIn(configuration), hasDefaultString: servers is not null) switch
        {
            SettingsRoute.Registration => own!.Read(),
            SettingsRoute.RegistrationWithConfiguredString => own!.Read().WithConfiguredString(),
            SettingsRoute.DefaultString => new(servers!, ClientSections.Of(configuration, DefaultName)
                .Apply(new CoordinationClientOptions { ConnectionString = servers! }, configure: null)),
            _ => null,
        };
    }

    /// <summary>Adds the services that do not depend on the transport.</summary>
    internal void AddTo(IHostApplicationBuilder builder)
    {
        var configuration = builder.Configuration;
        builder.Services.TryAddSingleton<DistributedLockFactory>();
        ClientSections.Of(configuration, name).AddHealthCheck(builder.Services);
        bool isFirst = s_byConfiguration.TryAdd(configuration, this);
        if (!isFirst)
            return;
        UpdateSources(configuration, loggers: null);
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(
            provider => new FinalConfiguration(configuration, provider.GetService<ILoggerFactory>())));
    }

    private static void UpdateSources(IConfiguration configuration, ILoggerFactory? loggers)
    {
        foreach (var provider in (configuration as IConfigurationRoot)?.Providers.OfType<CoordinationConfigurationProvider>() ?? [])
        {
            if (FindTarget(configuration, StateOf(provider)) is { } target)
                provider.MoveTo(target);
            if (loggers is not null)
                provider.Log.Adopt(loggers);
        }
    }

    private static SettingsState StateOf(CoordinationConfigurationProvider provider) =>
        !provider.HasOwnClient ? SettingsState.SharedClient
        : provider.TryGet($"ConnectionStrings:{DefaultName}", out _) ? SettingsState.NamesServers
        : SettingsState.OwnClient;

    private RegistrationFacts FactsIn(IConfiguration configuration) => new(
        isTcp, HasDefaultName: DefaultName.Equals(name, StringComparison.OrdinalIgnoreCase),
        HasString: name is null || NamedConnectionString.Find(name.Trim(), configuration) is not null);

    /// <summary>Gives live configuration the final connection string and the application's log. It does so in its constructor,
    /// because the constructors of the other hosted services can read settings.</summary>
    private sealed class FinalConfiguration : IHostedService
    {
        public FinalConfiguration(IConfiguration configuration, ILoggerFactory? loggers) => UpdateSources(configuration, loggers);

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
