using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Hosting;

/// <summary>Adds clients that are described by the configuration, by the conventions of .NET Aspire.</summary>
public static class CoordinationHostApplicationBuilderExtensions
{
    private const string Settings = "Coordination:Client";
    private const DynamicallyAccessedMemberTypes Bound =
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicProperties;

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
        var sections = SectionsOf(builder, connectionName);
        builder.Services.AddCoordination(
            NamedConnectionString.Of(connectionName), (_, options) => Apply(sections, options, configure));
        if (HasHealthCheck(sections))
            builder.Services.AddHealthChecks().AddCoordination("Coordination.Client");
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
        var sections = SectionsOf(builder, name);
        builder.Services.AddKeyedCoordination(
            name, NamedConnectionString.Of(name), (_, options) => Apply(sections, options, configure));
        if (HasHealthCheck(sections))
            builder.Services.AddHealthChecks().AddKeyedCoordination(name, $"Coordination.Client_{name}");
    }

    // Later sections override earlier ones.
    private static IConfigurationSection[] SectionsOf(IHostApplicationBuilder builder, string name)
    {
        var common = builder.Configuration.GetSection(Settings);
        return [common, common.GetSection(name)];
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A flag needs no members that could be trimmed.")]
    private static bool HasHealthCheck(IConfigurationSection[] sections) =>
        !(sections[1].GetValue<bool?>("DisableHealthChecks") ?? sections[0].GetValue<bool>("DisableHealthChecks"));

    // The source generator for binding cannot set the init-only properties of an existing object.
    [DynamicDependency(Bound, typeof(CoordinationClientOptions)), DynamicDependency(Bound, typeof(SaslCredential))]
    [DynamicDependency(Bound, typeof(KerberosCredential)), DynamicDependency(Bound, typeof(SslClientAuthenticationOptions))]
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The bound types are kept.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Simple values and these types need no new generic types.")]
    private static CoordinationClientOptions Apply(
        IConfigurationSection[] sections, CoordinationClientOptions options,
        Func<CoordinationClientOptions, CoordinationClientOptions>? configure)
    {
        string connectionString = options.ConnectionString;
        foreach (var section in sections)
            section.Bind(options);
        // The servers have a section of their own, ConnectionStrings.
        options = options with { ConnectionString = connectionString };
        return configure?.Invoke(options) ?? options;
    }
}
