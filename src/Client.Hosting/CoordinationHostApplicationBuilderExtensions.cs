using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Hosting;

/// <summary>Adds clients that are described by the configuration, by the conventions of .NET Aspire.</summary>
public static class CoordinationHostApplicationBuilderExtensions
{
    /// <summary>Adds a shared <see cref="ICoordinationClient"/>, a <see cref="DistributedLockFactory"/> and a health
    /// check.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="connectionName">The name of the connection string: <c>coordination</c> for
    /// <c>ConnectionStrings:Coordination</c>.</param>
    /// <param name="configure">Changes the options of the client after the configuration was applied; null for no changes.</param>
    /// <remarks>The sections <c>Coordination:Client</c> and <c>Coordination:Client:{connectionName}</c> can contain other options,
    /// such as <c>SessionTimeout</c>, and <c>DisableHealthChecks</c>.</remarks>
    public static void AddCoordinationClient(
        this IHostApplicationBuilder builder, string connectionName,
        Func<CoordinationClientOptions, CoordinationClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connectionName);
        var sections = ClientSections.Of(builder.Configuration, connectionName);
        string reference = NamedConnectionString.Of(connectionName);
        builder.Services.AddCoordination(reference, configure);
        new ClientRegistration(connectionName, isTcp: true, ReadTarget).AddTo(builder);

        ClientTarget ReadTarget()
        {
            string servers = NamedConnectionString.Resolve(reference, builder.Configuration);
            var options = sections.Apply(new CoordinationClientOptions { ConnectionString = servers }, configure);
            return new ClientTarget(servers, options);
        }
    }

    /// <summary>Adds an <see cref="ICoordinationClient"/>, a <see cref="DistributedLockFactory"/> and a health check with a key,
    /// for applications that use several clusters. Services receive them with <c>[FromKeyedServices(name)]</c>.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The key, which is also the name of the connection string.</param>
    /// <param name="configure">Changes the options of the client after the configuration was applied; null for no changes.</param>
    /// <exception cref="InvalidOperationException">There is already a client with this key.</exception>
    public static void AddKeyedCoordinationClient(
        this IHostApplicationBuilder builder, string name,
        Func<CoordinationClientOptions, CoordinationClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        builder.Services.AddKeyedCoordination(
            name, NamedConnectionString.Of(name), (_, options) => configure?.Invoke(options) ?? options);
        ClientSections.Of(builder.Configuration, name).AddHealthCheck(builder.Services, name);
    }
}
