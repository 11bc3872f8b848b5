using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Coordination.Client.Hosting;

/// <summary>Adds health checks for clients.</summary>
public static class CoordinationHealthChecksBuilderExtensions
{
    private const string DefaultName = "coordination";

    /// <summary>Adds a health check for the client of the application: healthy while the session is connected, degraded while the
    /// connection is lost or read-only, and unhealthy without a session. It is also degraded while live configuration has
    /// no connection or jobs wait for it, and unhealthy if the session of live configuration has ended for good.</summary>
    /// <param name="builder">The application's health checks.</param>
    /// <param name="name">The name of the health check, which must be unique; null for <c>coordination</c>.</param>
    /// <param name="failureStatus">The status without a session; null for <see cref="HealthStatus.Unhealthy"/>. A lost connection is
    /// never reported as worse than <see cref="HealthStatus.Degraded"/>.</param>
    /// <param name="tags">Tags, by which an endpoint selects its health checks; null for none.</param>
    /// <param name="timeout">The timeout of the health check; null for none. It sends no request, so it completes at once.</param>
    public static IHealthChecksBuilder AddCoordination(
        this IHealthChecksBuilder builder, string? name = null, HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(new HealthCheckRegistration(
            name ?? DefaultName,
            static provider => new SessionHealthCheck(provider.GetRequiredService<ICoordinationClient>(), provider),
            failureStatus, tags, timeout));
    }

    /// <summary>Adds a health check for the client with a key.</summary>
    /// <param name="builder">The application's health checks.</param>
    /// <param name="serviceKey">The key.</param>
    /// <param name="name">The name of the health check, which must be unique.</param>
    /// <param name="failureStatus">The status without a session; null for <see cref="HealthStatus.Unhealthy"/>.</param>
    /// <param name="tags">Tags, by which an endpoint selects its health checks; null for none.</param>
    /// <param name="timeout">The timeout of the health check; null for none.</param>
    public static IHealthChecksBuilder AddKeyedCoordination(
        this IHealthChecksBuilder builder, object serviceKey, string name, HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(serviceKey);
        return builder.Add(new HealthCheckRegistration(
            name,
            provider => new SessionHealthCheck(
                provider.GetRequiredKeyedService<ICoordinationClient>(serviceKey), application: null),
            failureStatus, tags, timeout));
    }
}
