using System.Net;
using Coordination.Client;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Ports;
using Coordination.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Embedded;

/// <summary>Runs a silo beside the application, and connects its client to the current incarnation.</summary>
internal sealed partial class EmbeddedServer : IClientTransport, IAsyncDisposable
{
    private static readonly TimeSpan _stopGrace = TimeSpan.FromSeconds(3);
    // An incomplete stop loses no more than a kill.
    private static readonly TimeSpan _maxStop = TimeSpan.FromSeconds(6);

    private readonly SiloSetup _setup;
    private readonly IReadOnlyList<string> _warnings;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly IHostApplicationLifetime _application;
    private readonly CancellationTokenSource _stop = new();
    // Completes when nothing but other servers can delay the start, with the failure if there was one before.
    private readonly TaskCompletionSource<Exception?> _launched = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lazy<Task> _running, _stopping;
    private volatile TaskCompletionSource<LocalListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile SiloMode? _mode;
    private volatile Exception? _failure;
    private volatile Func<TimeSpan, CancellationToken, Task>? _waitForCopies;

    public EmbeddedServer(
        (SiloSetup Setup, IReadOnlyList<string> Warnings) options, ILoggerFactory loggers, IHostApplicationLifetime application)
    {
        (_setup, _warnings) = options;
        (_loggers, _logger, _application) = (loggers, loggers.CreateLogger<EmbeddedServer>(), application);
        _running = new(() =>
        {
            // The server must not inherit the caller's activity, log scopes or request context.
            using (ExecutionContext.SuppressFlow())
                return Task.Run(RunAsync);
        });
        _stopping = new(StopOnceAsync);
    }

    public string Name => "the embedded server";

    /// <summary>The error that has ended the server after its start; null if there is none.</summary>
    public Exception? FatalError => _launched.Task is { IsCompleted: true, Result: null } ? _failure : null;

    public CoordinationClientOptions Connect(CoordinationClientOptions options) => options with
    {
        Transport = this,
        // An attempt costs nothing, and no other server would be tried.
        LongestRetryDelay = TimeSpan.FromMilliseconds(200),
        LongestRequest = _setup.Options.JuteMaxBuffer,
        LongestReply = Math.Max(options.LongestReply, 2 * _setup.Options.JuteMaxBuffer),
    };

    /// <summary>Starts the server, unless its client has. It does not wait for a majority.</summary>
    /// <exception cref="InvalidOperationException">An option is invalid, or a port or the data is not usable.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _ = _running.Value;
        if (await _launched.Task.WaitAsync(cancellationToken).ConfigureAwait(false) is { } failure)
            throw failure;
    }

    // It starts the server, because an application can use its client before it starts its host.
    public async Task<ITransportConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        var listener = _listener.Task;
        await ((Task)Task.WhenAny(listener, _running.Value).WaitAsync(cancellationToken))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!listener.IsCompleted)
        {
            throw new IOException(_failure?.Message ?? (_stop.IsCancellationRequested ? "it has stopped"
                : _mode?.Obstacle is { } obstacle ? $"waiting for the ensemble: {obstacle}" : "it is starting"));
        }
        var pipes = new InProcessTransport(listener.Result, new(IPAddress.Loopback, 0), [], _setup.Options.JuteMaxBuffer);
        return await pipes.ConnectAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="StoppingCopies.WaitAsync"/>
    public Task WaitForStoppingCopiesAsync(TimeSpan maxSilence, CancellationToken cancellationToken) =>
        (_stop.IsCancellationRequested || _failure is not null ? null : _waitForCopies?.Invoke(maxSilence, cancellationToken))
        ?? Task.CompletedTask;

    /// <summary>Stops the server within a time limit. All calls share one stop.</summary>
    public Task StopAsync() => _stopping.Value;

    public ValueTask DisposeAsync() => new(StopAsync());

    private async Task StopOnceAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.Value.WaitAsync(_maxStop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_running.Value.IsCompleted)
            LogAbandoned(_maxStop.TotalSeconds);
    }

    private async Task RunAsync()
    {
        var log = new QueuedLog(_loggers);
        try
        {
            _stop.Token.ThrowIfCancellationRequested();
            foreach (string warning in _warnings)
                LogReport(warning);
            ListenEndpoints.ExpectFree(_setup.Options);
            await SiloLifecycle.RunAsync(_mode = SiloMode.Select(Complete(_setup, log)), _stop.Token);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The application has ended before the server has started.
        }
        catch (Exception failure)
        {
            Fail(failure is SiloFailedException { InnerException: { } cause } ? cause : failure);
        }
        _launched.TrySetResult(null);
        await log.CloseAsync();
    }

    private SiloSetup Complete(SiloSetup setup, QueuedLog log) => setup with
    {
        StopGrace = _stopGrace,
        ConfigureLogging = logging => logging.AddProvider(log),
        ConfigureServices = services => services.AddHostedService(
            provider => ActivatorUtilities.CreateInstance<LocalListener>(provider, (Action<LocalListener>)Publish)),
        ConfigureOrleans = GrainIsolation.ExcludeApplicationGrains,
        Report = LogReport,
        Waiting = () => _launched.TrySetResult(null),
        Started = services =>
        {
            var (replica, tail) = (services.GetRequiredService<Replica>(), services.GetRequiredService<LogTailReader>());
            _waitForCopies = (maxSilence, token) => StoppingCopies.WaitAsync(replica, tail, maxSilence, token);
            LogStarted(log.CreateLogger(typeof(EmbeddedServer).FullName!), services.GetRequiredService<StoreMonitor>().Place);
            _launched.TrySetResult(null);
        },
    };

    private void Publish(LocalListener listener)
    {
        _listener.TrySetResult(listener);
        listener.ConnectionClosedRequested.Register(() => _listener = new(TaskCreationOptions.RunContinuationsAsynchronously));
    }

    private void Fail(Exception cause)
    {
        string what = _launched.Task.IsCompleted ? "has failed" : "cannot start";
        _failure = new InvalidOperationException($"The Coordination server {what}: {ServerOptions.Describe(cause)}", cause);
        if (_launched.TrySetResult(_failure))
            return;
        LogFailed(ServerOptions.Describe(cause));
        // This calls the application's callbacks, which may wait for the server.
        ThreadPool.UnsafeQueueUserWorkItem(static application => application.StopApplication(), _application, preferLocal: false);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Started the server with the data in {Place}")]
    private static partial void LogStarted(ILogger logger, string place);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Line}")]
    private partial void LogReport(string line);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Stopping the application, because its server has failed: {Reason}")]
    private partial void LogFailed(string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Abandoning the stop of the server after {Seconds} s")]
    private partial void LogAbandoned(double seconds);
}
