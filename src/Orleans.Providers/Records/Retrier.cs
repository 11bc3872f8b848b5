using Coordination.Client;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Orleans.Runtime;

namespace Coordination.Providers.Records;

/// <summary>Repeats an operation while the servers are unavailable.</summary>
internal static class Retrier
{
    /// <param name="client">The client.</param>
    /// <param name="action">What the operation does, for error messages: "read /orleans/...".</param>
    /// <param name="timeout">The limit for all attempts together.</param>
    /// <param name="attempt">One attempt.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public static async Task<T> RunAsync<T>(
        ICoordinationClient client, string action, TimeSpan timeout, Func<CancellationToken, Task<T>> attempt,
        CancellationToken cancellationToken)
    {
        // Orleans reads its tables from timers.
        ProviderRequests.BeginBackground();
        using var limit = new CancellationTokenSource(timeout, client.TimeProvider);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        CoordinationException? last = null;
        for (int failures = 0; ; failures++)
        {
            try
            {
                await Retry.DelayAsync(client, failures, linked.Token).ConfigureAwait(false);
                return await attempt(linked.Token).ConfigureAwait(false);
            }
            catch (CoordinationException exception) when (Retry.IsTransient(exception))
            {
                last = exception;
            }
            catch (CoordinationException exception)
            {
                throw new OrleansException($"Coordination cannot {action}: {exception.Message}", exception);
            }
            catch (OperationCanceledException) when (linked.IsCancellationRequested)
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw new TimeoutException(
                    $"Coordination did not {action} within {timeout}: {RegisteredClient.DescribeState(client)}"
                        + (last is null ? "" : $"; the last error was {last.Message}"),
                    last);
            }
        }
    }
}
