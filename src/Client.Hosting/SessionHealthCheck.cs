using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Coordination.Client.Hosting;

/// <summary>The start of the Orleans client of <c>AddCoordinationOrleansClient</c>.</summary>
internal interface IOrleansStart
{
    /// <summary>Why it still waits for its first silo in the background; null if it does not.</summary>
    string? Problem { get; }
}

/// <summary>Reports the state of a client's session, without a request to the servers.</summary>
/// <param name="client">The client.</param>
/// <param name="application">The services whose Orleans client, live configuration and jobs are checked too; null for a client with
/// a key.</param>
internal sealed class SessionHealthCheck(ICoordinationClient client, IServiceProvider? application) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        List<Finding> findings = [CheckSession()];
        if (application is not null)
            findings.AddRange([.. CheckOrleans(application), .. CheckSettings(application), .. CheckJobs(application)]);
        // The registration names the worst status to report.
        var worst = findings.Min(static finding => finding.Status);
        var status = worst < context.Registration.FailureStatus ? context.Registration.FailureStatus : worst;
        return Task.FromResult(new HealthCheckResult(status, string.Join(". ", findings.Select(static finding => finding.Text))));
    }

    private static IEnumerable<Finding> CheckOrleans(IServiceProvider services)
    {
        if (services.GetService<IOrleansStart>()?.Problem is { } cause)
            yield return new Finding(HealthStatus.Unhealthy, $"The Orleans client waits for its first silo. {cause}");
    }

    private static IEnumerable<Finding> CheckJobs(IServiceProvider services)
    {
        foreach (var section in services.GetServices<JobSection>())
        {
            if (LiveSection.MissingIn(LiveSection.Of(section.Entries)) is { } missing)
                yield return new Finding(HealthStatus.Degraded, $"The jobs of {section.Description} wait for {missing}");
        }
    }

    private static string Describe(ICoordinationClient client)
    {
        string description = $"{client.State}, session {client.Session?.ToString() ?? "none"}";
        return client is CoordinationClient { ConnectFailure: { } cause } ? $"{description}. {cause}" : description;
    }

    private Finding CheckSession()
    {
        var status = client.State switch
        {
            SessionState.Connected => HealthStatus.Healthy,
            // A session without a connection can still be saved.
            SessionState.Disconnected or SessionState.ConnectedReadOnly => HealthStatus.Degraded,
            _ => HealthStatus.Unhealthy,
        };
        return new Finding(status, Describe(client));
    }

    // The application works with the last values while this session reconnects. Only a restart helps once its client is closed.
    private IEnumerable<Finding> CheckSettings(IServiceProvider services)
    {
        var sections = services.GetService<IConfiguration>() is { } configuration ? LiveSection.Of(configuration) : [];
        foreach (var provider in sections.Select(static section => section.Provider).Distinct())
        {
            var connection = provider.Connection;
            var reader = connection.Client;
            bool isClosed = reader?.State is SessionState.Closed or SessionState.AuthenticationFailed;
            // An application may pass a client to read its settings once, and dispose that client.
            bool isDisposedByApplication = reader?.State is SessionState.Closed && !provider.HasOwnClient;
            if (reader == client || reader?.State is SessionState.Connected || isDisposedByApplication)
                continue;
            string cause = reader is null ? connection.Problem ?? "No server has responded yet" : Describe(reader);
            yield return isClosed
                ? new Finding(HealthStatus.Unhealthy, $"The configuration at {provider.Path} is no longer updated: {cause}")
                : new Finding(HealthStatus.Degraded, $"The configuration at {provider.Path} is not updated now: {cause}");
        }
    }

    private readonly record struct Finding(HealthStatus Status, string Text);
}
