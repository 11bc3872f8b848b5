using Coordination.Client;
using Coordination.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Embedded;

/// <summary>Runs a server inside an application.</summary>
public static class CoordinationServerExtensions
{
    private const string Section = "Coordination";

    /// <summary>Adds a server, an <see cref="ICoordinationClient"/> that connects to it without a socket, a
    /// <see cref="DistributedLockFactory"/> and a health check.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="options">The options of a silo, such as <c>DataDir</c>, <c>Database</c>, or <c>Ensemble</c> and
    /// <c>ServerId</c>; null for the section <c>Coordination</c>. Its section <c>Client</c> has the options of the client.</param>
    /// <param name="configureClient">Changes the options of the client after the configuration was applied; null for no
    /// changes.</param>
    /// <remarks>The server starts before all hosted services and stops after them. It opens only the ports that the options set.
    /// Invalid options fail the start of the host. A later fatal error stops the host, whose stop then throws an
    /// <see cref="InvalidOperationException"/>. With the connection string <c>Coordination</c> and no <c>ServerId</c>, the
    /// application runs no server, and is a client of those in the string.</remarks>
    /// <exception cref="InvalidOperationException">The application already has a client without a key.</exception>
    public static void AddCoordinationServer(
        this IHostApplicationBuilder builder, IConfiguration? options = null,
        Func<CoordinationClientOptions, CoordinationClientOptions>? configureClient = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var (services, configuration) = (builder.Services, builder.Configuration);
        if (services.Any(static service => service.ServiceType == typeof(ICoordinationClient) && !service.IsKeyedService))
        {
            throw new InvalidOperationException(
                "AddCoordinationServer adds the application's ICoordinationClient, but one is already registered. "
                + "Add other clusters with AddKeyedCoordination");
        }
        options ??= configuration.GetSection(Section);
        var client = new ClientSections(options.GetSection(ServerOptions.ClientSection));
        services.AddSingleton(provider => new EmbeddedServer(
            ServerOptions.Read(options), provider.GetRequiredService<ILoggerFactory>(),
            provider.GetRequiredService<IHostApplicationLifetime>()));
        services.TryAddClient("embedded", (provider, defaults) =>
        {
            // The stop has no time for more. A server in this process still completes the request.
            defaults = defaults with { CloseTimeout = TimeSpan.FromSeconds(1) };
            var connecting = FindServer(provider)?.Connect(defaults)
                ?? defaults with { ConnectionString = configuration.GetConnectionString(Section)! };
            return client.Apply(connecting, configureClient);
        });
        client.AddHealthCheck(services);
        // The host starts its services in their order, and stops them in reverse.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => new ApplicationLifecycle(
            StartForSettings(provider), provider.GetRequiredService<ICoordinationClient>(),
            provider.GetRequiredService<IHostApplicationLifetime>(),
            provider.GetRequiredService<ILogger<ApplicationLifecycle>>())));
        services.ExcludeServerGrains();

        // Live configuration waits for its values before the host starts any service. It must not wait for a failed server.
        EmbeddedServer? StartForSettings(IServiceProvider provider)
        {
            var server = FindServer(provider);
            if (DeferredSettings.Find(provider).Count > 0)
                server?.StartAsync(CancellationToken.None).GetAwaiter().GetResult();
            return server;
        }

        // The configuration can change until the host is built.
        EmbeddedServer? FindServer(IServiceProvider provider) =>
            string.IsNullOrEmpty(configuration.GetConnectionString(Section)) || ServerOptions.HasServerId(options)
                ? provider.GetRequiredService<EmbeddedServer>()
                : null;
    }
}
