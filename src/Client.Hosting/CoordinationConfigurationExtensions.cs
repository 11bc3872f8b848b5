using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>Adds configuration that is stored in Coordination or ZooKeeper.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The required parameters differ, so no call is ambiguous.")]
[SuppressMessage("ApiDesign", "RS0027", Justification = "The required parameters differ, so no call is ambiguous.")]
public static class CoordinationConfigurationExtensions
{
    private static readonly TimeSpan _loadTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Adds the znodes below a path as configuration: with the path <c>/app/conf</c>, the data of
    /// <c>/app/conf/jobs/timeout</c> is the value of <c>jobs:timeout</c>. Changes are applied immediately, also to
    /// <c>IOptionsMonitor</c>. While the connection is lost, the last known values remain. On silos, a transaction is one
    /// reload. A znode that the client may not read is logged, and keeps its last value.</summary>
    /// <remarks>
    /// <para>After a reconnect, a changed ACL or slow callbacks, one reload can cover several transactions. On Apache ZooKeeper,
    /// and with your own <c>ICoordinationClient</c>, the weaker rules of a <see cref="Recipes.ZnodeCache"/> with a watch apply. No
    /// value changes while the callbacks of a reload run. The settings of a znode that was never read are missing.</para>
    /// <para>Siblings whose names differ only in case are merged with a warning, and a key that both have can get either
    /// value.</para>
    /// </remarks>
    /// <param name="builder">The configuration builder.</param>
    /// <param name="client">The client. The caller disposes it.</param>
    /// <param name="path">The root of the configuration. The znode need not exist.</param>
    /// <param name="loadTimeout">How long the application waits for the first values, 10 seconds by default. After one second, the
    /// reason for the wait is logged by the client's logger, or written to standard error if it has none. Zero does not wait, and
    /// makes the values optional.</param>
    /// <exception cref="InvalidOperationException">No server has provided the values in time. A builder that is not that of a host
    /// throws this in <c>Build</c>.</exception>
    public static IConfigurationBuilder AddCoordination(
        this IConfigurationBuilder builder, ICoordinationClient client, string path, TimeSpan? loadTimeout = null) =>
        builder.AddCoordination(client, path, optional: false, loadTimeout);

    /// <summary>Adds the znodes below a path as configuration, with an existing client.</summary>
    /// <param name="builder">The configuration builder.</param>
    /// <param name="client">The client. The caller disposes it.</param>
    /// <param name="path">The root of the configuration. The znode need not exist.</param>
    /// <param name="optional">Whether the application starts without the values if they do not arrive in time. They are then added
    /// as soon as a server responds.</param>
    /// <param name="loadTimeout">How long the application waits for the first values; 10 seconds by default.</param>
    public static IConfigurationBuilder AddCoordination(
        this IConfigurationBuilder builder, ICoordinationClient client, string path, bool optional, TimeSpan? loadTimeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(client);
        return builder.Add(new CoordinationConfigurationSource(path, loadTimeout ?? _loadTimeout, optional) { Client = client });
    }

    /// <summary>Adds the znodes below a path as configuration, with a connection of its own. That has the transport, the root and
    /// the login of <c>AddCoordinationClient</c> or <c>AddCoordinationOrleansClient</c>, so call one of them first.</summary>
    /// <remarks>If the configuration has a connection string <c>Coordination</c> that neither call names, it connects to those
    /// servers instead, over TCP and with the options of <c>Coordination:Client</c>. With neither, it uses the application's
    /// client without a key, which can be that of an embedded server. The values are then loaded when the host starts.</remarks>
    /// <param name="builder">The configuration builder.</param>
    /// <param name="path">The root of the configuration. The znode need not exist.</param>
    /// <param name="loadTimeout">How long the application waits for the first values; 10 seconds by default.</param>
    /// <exception cref="InvalidOperationException">The connection string is missing, and the builder is not that of a host. Or no
    /// server has provided the values in time.</exception>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    public static IConfigurationBuilder AddCoordination(
        this IConfigurationBuilder builder, string path, TimeSpan? loadTimeout = null) =>
        builder.AddCoordination(path, optional: false, loadTimeout);

    /// <summary>Adds the znodes below a path as configuration, with a connection of its own.</summary>
    /// <param name="builder">The configuration builder.</param>
    /// <param name="path">The root of the configuration. The znode need not exist.</param>
    /// <param name="optional">Whether the application starts without the values if they do not arrive in time. They are then added
    /// as soon as a server responds.</param>
    /// <param name="loadTimeout">How long the application waits for the first values; 10 seconds by default.</param>
    public static IConfigurationBuilder AddCoordination(
        this IConfigurationBuilder builder, string path, bool optional, TimeSpan? loadTimeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var configured = builder as IConfiguration ?? builder.Build();
        var target = ClientRegistration.FindTarget(configured, SettingsState.New);
        // A HostBuilder begins the application's configuration with that of the host.
        bool mayHaveHost = builder is IConfiguration || builder.Sources.OfType<ChainedConfigurationSource>().Any();
        if (target is null && !mayHaveHost)
            throw new InvalidOperationException(MissingConnection.Describe(path));
        return builder.Add(new CoordinationConfigurationSource(path, loadTimeout ?? _loadTimeout, optional) { Target = target });
    }
}
