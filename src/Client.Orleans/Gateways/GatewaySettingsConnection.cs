using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Gateways;

/// <summary>An Orleans client for live configuration alone. The application's own starts after the settings are needed.</summary>
/// <remarks>It has no host, because that would handle the signals of the process.</remarks>
internal sealed class GatewaySettingsConnection(ServiceProvider services) : ISettingsConnection
{
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);

    private readonly IHostedService[] _parts = [.. services.GetServices<IHostedService>()];
    private readonly GatewayWait _wait = services.GetRequiredService<GatewayWait>();
    private volatile CoordinationClient? _client;

    // A healthy start of Orleans can take seconds, so only a failed attempt counts.
    public string? Problem => _client is { } client ? client.ConnectFailure : _wait.Problems;

    public ICoordinationClient? Client => _client;

    public async Task<ICoordinationClient> StartAsync(CancellationToken cancellationToken)
    {
        foreach (var part in _parts)
            await part.StartAsync(cancellationToken).ConfigureAwait(false);
        _client = (CoordinationClient)services.GetRequiredService<ICoordinationClient>();
        return _client;
    }

    // The stop of Orleans closes the session first.
    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(s_stopTimeout);
        foreach (var part in Enumerable.Reverse(_parts))
            await part.StopAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await services.DisposeAsync().ConfigureAwait(false);
    }
}
