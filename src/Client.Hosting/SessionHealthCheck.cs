using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Coordination.Client.Hosting;

/// <summary>Reports the state of a client's session, without a request to the servers.</summary>
/// <param name="client">The client.</param>
/// <param name="sections">The sections whose jobs use that client; null for none.</param>
internal sealed class SessionHealthCheck(ICoordinationClient client, IEnumerable<JobSection>? sections = null) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var session = client.Session;
        string description = $"{client.State}, session {session?.ToString() ?? "none"}";
        if (client is CoordinationClient { ConnectFailure: { } cause })
            description += $". {cause}";
        // A session without a connection can still be saved.
        bool isDegraded = client.State is SessionState.Disconnected or SessionState.ConnectedReadOnly;
        var failure = context.Registration.FailureStatus;
        var status = client.State == SessionState.Connected ? HealthStatus.Healthy
            : isDegraded && failure < HealthStatus.Degraded ? HealthStatus.Degraded
            : failure;
        foreach (var section in sections ?? [])
        {
            if (LiveSection.MissingIn(LiveSection.Of(section.Entries)) is not { } missing)
                continue;
            description += $". The jobs of {section.Description} wait for {missing}";
            if (status == HealthStatus.Healthy && failure != HealthStatus.Healthy)
                status = HealthStatus.Degraded;
        }
        return Task.FromResult(new HealthCheckResult(status, description));
    }
}
