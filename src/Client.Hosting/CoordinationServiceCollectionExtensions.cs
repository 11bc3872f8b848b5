using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Coordination.Client.Hosting;

/// <summary>Adds clients and services that use them to an application.</summary>
public static class CoordinationServiceCollectionExtensions
{
    /// <summary>Adds a shared <see cref="ICoordinationClient"/> and a <see cref="DistributedLockFactory"/>.</summary>
    /// <param name="services">The services.</param>
    /// <param name="connectionString">The servers, <c>host:port,host:port/chroot</c>, or <c>Name=Coordination</c> for
    /// <c>ConnectionStrings:Coordination</c> in the configuration. Only a name gives the client the login, the default ACL and the
    /// other options of the section <c>Coordination:Client</c>.</param>
    /// <param name="configure">Changes the options of the client; null for no changes. By default, the client uses the
    /// application's logging.</param>
    /// <remarks>The client connects when it is first requested from the services, and is disposed with the application. If the
    /// application already has a client, this call has no effect, and a warning is logged if it is for other servers. Use
    /// <see cref="AddKeyedCoordination(IServiceCollection, object, string, Func{IServiceProvider, CoordinationClientOptions, CoordinationClientOptions}?)"/>
    /// to add further clusters.</remarks>
    public static IServiceCollection AddCoordination(
        this IServiceCollection services, string connectionString,
        Func<CoordinationClientOptions, CoordinationClientOptions>? configure = null) =>
        services.AddCoordination(connectionString, (_, options) => configure?.Invoke(options) ?? options);

    /// <summary>Adds a shared <see cref="ICoordinationClient"/> and a <see cref="DistributedLockFactory"/>, with options that
    /// depend on other services, such as an <c>IClusterClient</c>.</summary>
    /// <param name="services">The services.</param>
    /// <param name="connectionString">The servers, <c>host:port,host:port/chroot</c>, or <c>Name=Coordination</c> for
    /// <c>ConnectionStrings:Coordination</c> in the configuration. Only a name gives the client the login, the default ACL and the
    /// other options of the section <c>Coordination:Client</c>.</param>
    /// <param name="configure">Changes the options of the client. By default, the client uses the application's logging.</param>
    /// <remarks>The client connects when it is first requested from the services, and is disposed with the application. If it
    /// connects through the application's Orleans client, it is disposed before that stops.</remarks>
    public static IServiceCollection AddCoordination(
        this IServiceCollection services, string connectionString,
        Func<IServiceProvider, CoordinationClientOptions, CoordinationClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        ArgumentNullException.ThrowIfNull(connectionString);
        var source = new OptionsSource(connectionString, nameof(AddCoordination), key: null, configure);
        if (services.TryAddClient(connectionString, source.Apply))
            source.CheckAtStart(services, static provider => provider.GetRequiredService<ICoordinationClient>());
        return services;
    }

    /// <summary>Adds an existing client, such as the one of the configuration, and a
    /// <see cref="DistributedLockFactory"/>.</summary>
    /// <param name="services">The services.</param>
    /// <param name="client">The client. The caller disposes it after the application has stopped.</param>
    public static IServiceCollection AddCoordination(this IServiceCollection services, ICoordinationClient client)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(client);
        services.TryAddSingleton<DistributedLockFactory>();
        if (!services.TryRegister(client))
            return services;
        services.AddSingleton(client);
        if (client is CoordinationClient { Options: var options })
        {
            var servers = new ServersInCode("AddCoordination(client)", "Call AddCoordinationClient instead");
            StartChecks.Add(services, provider => servers.Check(provider.GetService<IConfiguration>(), options));
        }
        return services;
    }

    /// <summary>Adds an <see cref="ICoordinationClient"/> and a <see cref="DistributedLockFactory"/> with a key, for applications
    /// that use several clusters. Services receive them with <c>[FromKeyedServices(key)]</c>.</summary>
    /// <param name="services">The services.</param>
    /// <param name="serviceKey">The key.</param>
    /// <param name="connectionString">The servers, <c>host:port,host:port/chroot</c>, or <c>Name=Coordination</c> for
    /// <c>ConnectionStrings:Coordination</c> in the configuration. Only a name gives the client the login, the default ACL and the
    /// other options of the section <c>Coordination:Client</c>.</param>
    /// <param name="configure">Changes the options of the client; null for no changes.</param>
    /// <exception cref="InvalidOperationException">There is already a client with this key.</exception>
    public static IServiceCollection AddKeyedCoordination(
        this IServiceCollection services, object serviceKey, string connectionString,
        Func<IServiceProvider, CoordinationClientOptions, CoordinationClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(serviceKey);
        ArgumentNullException.ThrowIfNull(connectionString);
        if (services.Any(service => service.IsKeyedService && service.ServiceType == typeof(ICoordinationClient)
            && serviceKey.Equals(service.ServiceKey)))
        {
            throw new InvalidOperationException($"a Coordination client with the key '{serviceKey}' is already registered");
        }
        CloseBeforeOrleansClient(services);
        DeferredSettings.Register(services);
        var source = new OptionsSource(connectionString, nameof(AddKeyedCoordination), serviceKey as string, configure);
        services.AddKeyedSingleton<ICoordinationClient>(
            serviceKey, (provider, _) => Create(provider, connectionString, source.Apply));
        source.CheckAtStart(services, provider => provider.GetRequiredKeyedService<ICoordinationClient>(serviceKey));
        services.AddKeyedSingleton(
            serviceKey, static (provider, key) => new DistributedLockFactory(provider.GetRequiredKeyedService<ICoordinationClient>(key)));
        return services;
    }

    /// <summary>Adds a service that runs in one instance of the application at a time.</summary>
    /// <typeparam name="TService">The service.</typeparam>
    public static IServiceCollection AddLeaderElectedService<[DynamicallyAccessedMembers(PublicConstructors)] TService>(
        this IServiceCollection services)
        where TService : LeaderElectedService
    {
        ArgumentNullException.ThrowIfNull(services);
        ServiceSupervisor.Register(services);
        return services.AddHostedService<TService>();
    }

    /// <summary>Adds a health check with a name.</summary>
    /// <param name="builder">The application's health checks.</param>
    /// <param name="name">The name of the health check, which must be unique.</param>
    public static IHealthChecksBuilder AddCoordination(this IHealthChecksBuilder builder, string name) =>
        CoordinationHealthChecksBuilderExtensions.AddCoordination(builder, name, failureStatus: null);

    /// <summary>Adds the client without a key, whose callback alone decides its options.</summary>
    /// <returns>False if the application already has a client.</returns>
    internal static bool TryAddClient(
        this IServiceCollection services, string connectionString,
        Func<IServiceProvider, CoordinationClientOptions, CoordinationClientOptions> configure)
    {
        services.TryAddSingleton<DistributedLockFactory>();
        if (!services.TryRegister(connectionString))
            return false;
        CloseBeforeOrleansClient(services);
        services.AddSingleton(new ApplicationConnection(connectionString, configure));
        services.AddSingleton<ICoordinationClient>(provider =>
        {
            provider.GetService<IgnoredClients>()?.Report();
            return Create(provider, connectionString, configure);
        });
        return true;
    }

    private static CoordinationClient Create(
        IServiceProvider provider, string connectionString,
        Func<IServiceProvider, CoordinationClientOptions, CoordinationClientOptions> configure)
    {
        var options = new CoordinationClientOptions
        {
            ConnectionString = NamedConnectionString.Resolve(connectionString, provider.GetService<IConfiguration>()),
            LoggerFactory = provider.GetService<ILoggerFactory>(),
            MeterFactory = provider.GetService<IMeterFactory>(),
        };
        options = configure(provider, options);
        var client = new CoordinationClient(options);
        provider.GetService<Action<CoordinationClientOptions, ICoordinationClient>>()?.Invoke(options, client);
        return client;
    }

    // Only Orleans' own lifecycle has a place before its stop, whatever the order of the hosted services. This package must not
    // depend on Orleans, so it calls Coordination.Client.Orleans if the application has it.
    private static void CloseBeforeOrleansClient(IServiceCollection services) =>
        Type.GetType("Coordination.Client.OrleansClientStop, Coordination.Client.Orleans")?.GetMethod("Register")
            ?.Invoke(null, [services]);

    /// <summary>Records the client of the application. Only the first one is used, so that libraries can add a default.</summary>
    /// <param name="services">The services.</param>
    /// <param name="client">The connection string, or the client.</param>
    /// <returns>False if the application already has a client.</returns>
    private static bool TryRegister(this IServiceCollection services, object client)
    {
        DeferredSettings.Register(services);
        if (!services.Any(static service => service.ServiceType == typeof(ICoordinationClient) && !service.IsKeyedService))
        {
            services.AddSingleton(new RegisteredClient(client, IsUsed: true));
            return true;
        }
        bool isSame = services.Any(service => !service.IsKeyedService
            && service.ImplementationInstance is RegisteredClient { IsUsed: true } first && first.Client.Equals(client));
        if (!isSame)
        {
            services.AddSingleton(new RegisteredClient(client, IsUsed: false));
            services.TryAddSingleton<IgnoredClients>();
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, IgnoredClients>(
                static provider => provider.GetRequiredService<IgnoredClients>()));
        }
        return false;
    }
}
