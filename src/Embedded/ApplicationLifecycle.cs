using Coordination.Client;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Embedded;

/// <summary>Starts the server before the hosted services of the application, and stops it after them.</summary>
/// <remarks>Without a majority, each service that stops would wait for its last requests in turn. So a stop during which the
/// servers do not respond closes the client, and all requests fail at once.</remarks>
/// <param name="server">Null if the application is only a client.</param>
/// <param name="client">The application's client.</param>
/// <param name="application">The application.</param>
/// <param name="logger">Its log.</param>
internal sealed partial class ApplicationLifecycle(
    EmbeddedServer? server, ICoordinationClient client, IHostApplicationLifetime application, ILogger<ApplicationLifecycle> logger)
    : IHostedLifecycleService
{
    // Several elections take less. The stops of the client and the server have the rest of ten seconds.
    private static readonly TimeSpan _maxSilence = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan _probeInterval = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _stopped = new();

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if (server is null)
            LogOnlyClient();
        else
            await server.StartAsync(cancellationToken).ConfigureAwait(false);
        application.ApplicationStopping.Register(() => Task.Run(CloseUnlessRespondingAsync));
    }

    // The host's token is ignored: both steps have limits of their own, and the data folder must be free afterwards.
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        // First, because the end of its session releases its locks, and needs the server.
        await client.DisposeAsync().ConfigureAwait(false);
        if (server is null)
            return;
        await server.StopAsync().ConfigureAwait(false);
        // A supervisor restarts only a process whose exit code shows a failure.
        if (server.FatalError is { } failure)
            throw failure;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task CloseUnlessRespondingAsync()
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token);
        silence.CancelAfter(_maxSilence);
        while (!silence.IsCancellationRequested)
        {
            try
            {
                await client.SyncAsync(cancellationToken: silence.Token).ConfigureAwait(false);
                silence.CancelAfter(_maxSilence);
            }
            catch (Exception failure) when (failure is CoordinationException or OperationCanceledException)
            {
                // The silence continues.
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            await Task.Delay(_probeInterval, silence.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        if (_stopped.IsCancellationRequested)
            return;
        var closing = Task.WhenAll(client.DisposeAsync().AsTask(), server?.StopAsync() ?? Task.CompletedTask);
        LogClosing(_maxSilence.TotalSeconds);
        await closing.ConfigureAwait(false);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Running no server: there is a connection string, but no ServerId")]
    private partial void LogOnlyClient();

    [LoggerMessage(Level = LogLevel.Warning, Message = "Closing the client during the stop: no response for {Seconds} s")]
    private partial void LogClosing(double seconds);
}
