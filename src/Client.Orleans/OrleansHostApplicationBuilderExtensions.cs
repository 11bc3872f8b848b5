using Coordination.Client.Gateways;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;

namespace Coordination.Client;

/// <summary>Connects an application to Coordination's silos through Orleans.</summary>
public static class OrleansHostApplicationBuilderExtensions
{
    private const string NamePrefix = "Name=";

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Adds an Orleans client that finds all silos, one <see cref="OrleansSession"/>, and its
    /// <see cref="ICoordinationClient"/>. Call it before you add the hosted services that use them.</summary>
    /// <param name="builder">An application without a silo or another Orleans client.</param>
    /// <param name="connection">Gateways such as <c>silo1:30000,silo2:30000</c>. A root such as <c>/app</c> can follow, and then
    /// <c>;Cluster=</c>, <c>;Certificate=</c>, <c>;Key=</c>, <c>;Password=</c> and <c>;Trust=</c>. A text without a colon is the
    /// name of such a string in <c>ConnectionStrings</c>.</param>
    /// <param name="configure">Changes the options of the session, after the sections <c>Coordination:Client</c> and
    /// <c>Coordination:Client:NAME</c>.</param>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    /// <exception cref="InvalidOperationException">The connection string is missing, or its files cannot be used.</exception>
    /// <remarks>The start of the host waits for a silo. After <see cref="CoordinationClientOptions.InitialConnectTimeout"/>, which
    /// is two minutes here, it throws Orleans' <c>ConnectionFailedException</c> with the cause for each address.</remarks>
    public static void AddCoordinationOrleansClient(
        this IHostApplicationBuilder builder, string connection,
        Func<CoordinationClientOptions, CoordinationClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connection);
        if (builder.Services.Any(static service => service.ServiceType == typeof(IClusterClient) && !service.IsKeyedService))
        {
            throw new InvalidOperationException(
                "the application has an Orleans client or a silo already, and Orleans allows only one. Use AddOrleansSession "
                + "with a client of Coordination's cluster, and otherwise the client port");
        }
        string? name = connection.AsSpan().ContainsAny(':', ';') ? null
            : connection.StartsWith(NamePrefix, StringComparison.OrdinalIgnoreCase) ? connection[NamePrefix.Length..]
            : connection;
        var target = GatewayConnectionString.Parse(name is null ? connection : builder.Configuration.GetConnectionString(name)
            ?? throw new InvalidOperationException(
                $"ConnectionStrings:{name} is missing; an address needs a port, as in {name}:30000"));
        target.Tls?.CheckFiles();
        var options = ReadOptions(builder.Configuration, name, target.Root);
        options = configure?.Invoke(options) ?? options;
        if (options.Tls is not null && target.Tls is null)
            throw new InvalidOperationException(
                "the option Tls does not encrypt Orleans; add Certificate to the connection string");

        builder.Services.AddOrleansClient(orleans =>
        {
            orleans.Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = target.Cluster);
            orleans.UseGatewayDiscovery(target.Gateways, _ => options);
            if (target.Tls is { } tls)
                orleans.Configure<ClientConnectionOptions>(connections => connections.ConfigureConnection(tls.Install));
        });
        builder.Services.AddSingleton<IClientConnectionRetryFilter>(provider => new GatewayWait(
            provider.GetRequiredService<GatewayDiscovery>().Routes, target.Cluster, options.InitialConnectTimeout,
            provider.GetRequiredService<ILogger<GatewayDiscovery>>()));
        // Orleans warns at each call during an outage, which the discovery reports once. Later rules override this one.
        builder.Services.Configure<LoggerFilterOptions>(static logging =>
            logging.Rules.Insert(0, new LoggerFilterRule(null, "Orleans.Messaging.GatewayManager", LogLevel.Error, null)));
        builder.Services.AddOrleansSession(
            defaults => options with { LoggerFactory = options.LoggerFactory ?? defaults.LoggerFactory });
    }

    private static CoordinationClientOptions ReadOptions(IConfiguration configuration, string? name, string root)
    {
        var options = new CoordinationClientOptions { ConnectionString = root, InitialConnectTimeout = s_startTimeout };
        var section = configuration.GetSection("Coordination:Client");
        section.Bind(options);
        if (name is not null)
            section.GetSection(name).Bind(options);
        return options with { ConnectionString = root };
    }
}
