using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Hosting;

/// <summary>The call that adds an application's client, with either transport. Live configuration connects as it does.</summary>
/// <param name="name">The name of the connection string; null if the call has the string itself.</param>
/// <param name="read">Reads the target from the present configuration.</param>
internal sealed class ClientRegistration(string? name, Func<ClientTarget> read)
{
    internal const string DefaultName = "Coordination";

    // A change of the Properties of a configuration would load all its sources again.
    private static readonly ConditionalWeakTable<IConfiguration, ClientRegistration> s_byConfiguration = [];

    private Func<ClientTarget> Read => read;

    private bool HasDefaultName => IsDefaultName(name);

    internal static bool IsDefaultName(string? name) => DefaultName.Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Finds the servers for live configuration; null if the application names none.</summary>
    internal static ClientTarget? FindTarget(IConfiguration configuration)
    {
        string? servers = configuration.GetConnectionString(DefaultName);
        if (s_byConfiguration.TryGetValue(configuration, out var own) && (servers is null || own.HasDefaultName))
            return own.Read();
        // This string can name another cluster than the application's, so it does not get the application's login.
        return servers is null ? null : new ClientTarget(servers, new CoordinationClientOptions { ConnectionString = servers });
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
            // Settings that name the application's servers stay where they are.
            bool mayMove = provider.HasOwnClient && !provider.TryGet($"ConnectionStrings:{DefaultName}", out _);
            if (mayMove && FindTarget(configuration) is { } target)
                provider.MoveTo(target);
            if (loggers is not null)
                provider.Log.Adopt(loggers);
        }
    }

    /// <summary>Gives live configuration the final connection string and the application's log. It does so in its constructor,
    /// because the constructors of the other hosted services can read settings.</summary>
    private sealed class FinalConfiguration : IHostedService
    {
        public FinalConfiguration(IConfiguration configuration, ILoggerFactory? loggers) => UpdateSources(configuration, loggers);

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
