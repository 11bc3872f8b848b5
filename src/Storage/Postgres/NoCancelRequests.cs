using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Keeps Npgsql from sending cancel requests.</summary>
/// <remarks>PostgreSQL commits a transaction that is cancelled while it waits for a synchronous standby, and every client sees it.
/// Npgsql sends a cancel request whenever a command times out or its token is cancelled, and has no setting to prevent it
/// (<c>CancellationTimeout=-1</c> only skips the wait for its effect). It logs that it is about to connect for this request, and
/// treats an exception from its logger like any failure of this connection: it then closes the command's own connection
/// at once.</remarks>
internal sealed class NoCancelRequests : ILoggerFactory, ILogger
{
    public static readonly NoCancelRequests Instance = new();

    // Npgsql connects on the thread that has logged the event.
    [ThreadStatic]
    private static bool _isCancelling;

    // The message at which the last cancel request of this thread was interrupted.
    [ThreadStatic]
    private static string? _interruptedAt;

    private NoCancelRequests()
    {
    }

    /// <summary>Cancels a command whose response has arrived, which takes one round trip and keeps the connection.</summary>
    /// <exception cref="DatabaseException">Npgsql was not interrupted before it connected for the cancel request.</exception>
    public static async Task CheckAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        // Some proxies name no process, and Npgsql then has nothing to cancel.
        if (connection.ProcessID == 0)
            return;
        await using var command = new NpgsqlCommand("SELECT 1", connection);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.NextResultAsync(cancellationToken);
        _interruptedAt = null;
        command.Cancel();
        // Npgsql cancels a command only once.
        cancellationToken.ThrowIfCancellationRequested();
        if (_interruptedAt?.StartsWith("Attempting to connect", StringComparison.Ordinal) != true)
        {
            throw new DatabaseException(
                $"cannot keep Npgsql {typeof(NpgsqlConnection).Assembly.GetName().Version} from sending cancel requests, which "
                + "would commit writes without their standby. Use the lowest version of Npgsql that Coordination allows");
        }
    }

    public ILogger CreateLogger(string categoryName) => categoryName == "Npgsql.Connection" ? this : NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Debug;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        bool isCancelling = _isCancelling;
        _isCancelling = eventId.Id == NpgsqlEventId.CancellingCommand;
        if (!isCancelling)
            return;
        _interruptedAt = formatter(state, exception);
        throw new NotSupportedException("commands are not cancelled");
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public void Dispose()
    {
    }
}
