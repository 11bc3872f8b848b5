using System.Diagnostics;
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
        application.ApplicationStopping.Register(() =>
        {
            _ = StoppingCopies.AnnounceAsync(client);
            _ = Task.Run(CloseUnlessRespondingAsync, CancellationToken.None);
        });
    }

    // The host's token limits only the wait for others: the two stops have limits of their own, and must free the data folder.
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        // First, because the end of its session releases its locks, and needs the server.
        await client.DisposeAsync().ConfigureAwait(false);
        if (server is null)
            return;
        await server.WaitForStoppingCopiesAsync(_maxSilence, cancellationToken).ConfigureAwait(false);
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
        // On a busy machine, the sync can wait behind thousands of writes. Their responses show that the servers work.
        var (sync, zxid, responded) = (Task.CompletedTask, client.LastZxidSeen, Stopwatch.GetTimestamp());
        while (!_stopped.IsCancellationRequested && Stopwatch.GetElapsedTime(responded) < _maxSilence)
        {
            if (sync.Exception?.InnerException is ObjectDisposedException)
                return;
            if (sync.IsCompleted)
                sync = SyncAsync();
            await Task.Delay(_probeInterval, _stopped.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (sync.IsCompletedSuccessfully || client.LastZxidSeen != zxid)
                (zxid, responded) = (client.LastZxidSeen, Stopwatch.GetTimestamp());
        }
        _ = sync.ContinueWith(static late => late.Exception, TaskScheduler.Default);
        if (_stopped.IsCancellationRequested)
            return;
        var closing = Task.WhenAll(client.DisposeAsync().AsTask(), server?.StopAsync() ?? Task.CompletedTask);
        LogClosing(_maxSilence.TotalSeconds);
        await closing.ConfigureAwait(false);
    }

    private async Task SyncAsync() => await client.SyncAsync(cancellationToken: _stopped.Token).ConfigureAwait(false);

    [LoggerMessage(Level = LogLevel.Information, Message = "Running no server: there is a connection string, but no ServerId")]
    private partial void LogOnlyClient();

    [LoggerMessage(Level = LogLevel.Warning, Message = "Closing the client during the stop: no response for {Seconds} s")]
    private partial void LogClosing(double seconds);
}
