using System.Diagnostics;
using Orleans;
using Orleans.Runtime.Messaging;

namespace Coordination.Client.Gateways;

/// <summary>Lets the start of the Orleans client wait for a silo, and explains why none accepts it.</summary>
/// <param name="routes">The addresses and their connections.</param>
/// <param name="configuredCluster">The cluster of the connection string.</param>
/// <param name="cluster">Orleans' ClusterId. An application may set it in code, as long as the silos have that name.</param>
/// <param name="timeout">The limit of the wait.</param>
/// <param name="logger">Receives each new cause.</param>
internal sealed partial class GatewayWait(
    GatewayRoutes routes, string configuredCluster, string cluster, TimeSpan timeout, ILogger logger) : IClientConnectionRetryFilter
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private long? _began;
    private volatile string? _reported;

    /// <summary>Why the last attempt has failed; null before the first failure.</summary>
    public string? Problems => _reported;

    public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
    {
        _began ??= Stopwatch.GetTimestamp();
        // Orleans logs a stack trace for each attempt, so it only tries again when a port is open.
        do
        {
            Report(exception);
            await Task.Delay(s_pause, cancellationToken).ConfigureAwait(false);
            await routes.CheckSeedsAsync(cancellationToken).ConfigureAwait(false);
        }
        while (!routes.ReadSeeds().Any(static seed => seed.Address.Reachable.Length > 0));
        return true;
    }

    private void Report(Exception exception)
    {
        var seeds = routes.ReadSeeds();
        string problems = string.Join(". ", seeds.Select(seed => $"{seed.Address}: {seed.Address.Problem ?? Explain(seed.Link)}"));
        if (cluster != configuredCluster && seeds.Any(seed => IsForeign(seed.Link)))
            throw ReplacedSettingsCheck.Failure($"its ClusterId with '{cluster}'");
        bool isLate = timeout != Timeout.InfiniteTimeSpan && Stopwatch.GetElapsedTime(_began!.Value) >= timeout;
        if (isLate || seeds.All(seed => IsForeign(seed.Link)))
            throw new ConnectionFailedException($"Cannot connect to a silo. {problems}", exception);
        if (problems != _reported)
            LogWaitingForSilo(logger, problems);
        _reported = problems;
    }

    private bool IsForeign(GatewayLink? link) => link?.Cluster is { } other && other != cluster;

    private string Explain(GatewayLink? link) => IsForeign(link)
        ? $"the silo belongs to the cluster '{link!.Cluster}', not '{cluster}'; set Cluster in the connection string"
        : link?.Problem ?? "no connection yet";

    [LoggerMessage(Level = LogLevel.Warning, Message = "Waiting for a silo. {Problems}")]
    private static partial void LogWaitingForSilo(ILogger logger, string problems);
}
