using Coordination.Client.Gateways;
using Coordination.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Orleans;

namespace Coordination.Client;

/// <summary>Connects an application to Coordination's silos through Orleans.</summary>
public static class OrleansHostApplicationBuilderExtensions
{
    private const string NamePrefix = "Name=";
    private const string ClientKey = "coordination";

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(2);
    private static readonly ServersInCode s_serversInCode =
        new(nameof(AddCoordinationOrleansClient), "Put the gateways into ConnectionStrings and pass their name");

    /// <summary>Adds an Orleans client that finds all silos, one <see cref="OrleansSession"/>, its
    /// <see cref="ICoordinationClient"/>, a <see cref="DistributedLockFactory"/> and a health check. Call it before you add live
    /// configuration, and the hosted services that use them.</summary>
    /// <param name="builder">The application. If it has a silo or an Orleans client of its own, add that first. Coordination's
    /// Orleans client then runs in a separate container. Its <c>IClusterClient</c> always has the key <c>coordination</c>.</param>
    /// <param name="connection">Gateways such as <c>silo1:30000,silo2:30000</c>. A root such as <c>/app</c> can follow, and then
    /// <c>;Cluster=</c>, <c>;Certificate=</c>, <c>;Key=</c>, <c>;Password=</c> and <c>;Trust=</c>. A text without a colon is the
    /// name of such a string in <c>ConnectionStrings</c>. Put quotes around a value that contains a semicolon. Each new connection
    /// reads the files, so a renewed certificate needs no restart. Without <c>Trust</c>, the system's authorities apply.</param>
    /// <param name="configure">Changes the options of the session, after the sections <c>Coordination:Client</c> and
    /// <c>Coordination:Client:NAME</c>. Their login and their default ACL apply only to a named connection string.</param>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    /// <exception cref="InvalidOperationException">The files of the connection string cannot be used, or the application has an
    /// Orleans client and an <see cref="OrleansSession"/> already.</exception>
    /// <remarks>The start of the host waits for a silo. After <see cref="CoordinationClientOptions.InitialConnectTimeout"/>, which
    /// is two minutes here, it throws Orleans' <c>ConnectionFailedException</c> with the cause for each address. The
    /// configuration is read after the host is built, so the errors of a named connection string fail its start. To start without
    /// a silo, see <see cref="CoordinationHostOptions.WaitForSilo"/>.</remarks>
    public static void AddCoordinationOrleansClient(
        this IHostApplicationBuilder builder, string connection,
        Func<CoordinationClientOptions, CoordinationClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connection);
        bool hasOwnOrleans = Has<IClusterClient>(builder.Services);
        if (hasOwnOrleans && Has<OrleansSession>(builder.Services))
        {
            throw new InvalidOperationException(
                "the application has an OrleansSession already; call only one of AddCoordinationOrleansClient and "
                + "AddOrleansSession, and only once");
        }
        string? name = connection.AsSpan().ContainsAny(':', ';') ? null
            : connection.StartsWith(NamePrefix, StringComparison.OrdinalIgnoreCase) ? connection[NamePrefix.Length..]
            : connection;
        if (name is null)
            GatewayConnectionString.Parse(connection).Tls?.CheckFiles();

        if (hasOwnOrleans)
            SeparateOrleansClient.Add(builder.Services, ReadTarget);
        else
            OrleansClientService.Add(builder.Services, ReadTarget);
        builder.Services.TryAddKeyedSingleton(ClientKey, static (provider, _) =>
            provider.GetService<SeparateOrleansClient>()?.Grains ?? provider.GetRequiredService<IClusterClient>());
        builder.Services.AddSession(static (provider, defaults) =>
        {
            var options = provider.GetRequiredService<GatewayTarget>().Options;
            return options with
            {
                LoggerFactory = options.LoggerFactory ?? defaults.LoggerFactory,
                MeterFactory = options.MeterFactory ?? defaults.MeterFactory,
            };
        });
        new ClientRegistration(name, isTcp: false, ReadTarget).AddTo(builder);
        if (!hasOwnOrleans)
            ReplacedSettingsCheck.Add(builder.Services);

        GatewayTarget ReadTarget()
        {
            string text = name is null ? connection : builder.Configuration.GetConnectionString(name)
                ?? throw new InvalidOperationException(
                    $"ConnectionStrings:{name} is missing; an address needs a port, as in {name}:30000");
            var parsed = GatewayConnectionString.Parse(text);
            parsed.Tls?.CheckFiles();
            var defaults = new CoordinationClientOptions { ConnectionString = parsed.Root, InitialConnectTimeout = s_startTimeout };
            var sections = ClientSections.Of(builder.Configuration, name);
            var options = name is null
                ? s_serversInCode.Check(builder.Configuration, sections.WithoutProtection().Apply(defaults, configure))
                : sections.Apply(defaults, configure);
            if (options.Tls is not null && parsed.Tls is null)
            {
                throw new InvalidOperationException(
                    "the option Tls does not encrypt Orleans; add Certificate to the connection string");
            }
            return new GatewayTarget(text, parsed, options);
        }
    }

    private static bool Has<T>(IServiceCollection services) =>
        services.Any(static service => service.ServiceType == typeof(T) && !service.IsKeyedService);
}
