using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Coordination.Embedded;

/// <summary>Passes the server's messages to the application's log on the thread pool. The server logs on the threads that commit
/// and vote, some of it under locks, where a provider that blocks would stop the whole ensemble.</summary>
internal sealed partial class QueuedLog : ILoggerProvider
{
    private const int Capacity = 10_000;

    private readonly Channel<Entry> _queue = Channel.CreateBounded<Entry>(Capacity);
    private readonly ILoggerFactory _application;
    private readonly Task _writing;
    private int _dropped;

    public QueuedLog(ILoggerFactory application)
    {
        _application = application;
        _writing = Task.Run(WriteAsync);
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, _application.CreateLogger(categoryName));

    /// <summary>Accepts no more messages, and completes when the queued ones are written.</summary>
    public Task CloseAsync()
    {
        _queue.Writer.TryComplete();
        return _writing;
    }

    // It outlives the containers of the silo.
    void IDisposable.Dispose()
    {
    }

    private async Task WriteAsync()
    {
        await foreach (var entry in _queue.Reader.ReadAllAsync())
        {
            try
            {
                entry.Target.Log(entry.Level, entry.Id, entry.Values, entry.Exception, static (values, _) => values.ToString());
                if (_queue.Reader.Count == 0 && Interlocked.Exchange(ref _dropped, 0) is > 0 and var dropped)
                    LogDropped(_application.CreateLogger<QueuedLog>(), dropped);
            }
            catch (Exception failure) when (failure is AggregateException or ObjectDisposedException)
            {
                // A provider has failed. The others have the message, and there is no other place to report that.
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Dropped {Count} messages of the server: the application's log is too slow")]
    private static partial void LogDropped(ILogger logger, int count);

    private sealed record Entry(ILogger Target, LogLevel Level, EventId Id, Values Values, Exception? Exception);

    // A copy of a message's state, which its owner may reuse.
    private sealed class Values(string text, IEnumerable<KeyValuePair<string, object?>> values)
        : List<KeyValuePair<string, object?>>(values)
    {
        public override string ToString() => text;
    }

    private sealed class Logger(QueuedLog log, ILogger target) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => target.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;
            var values = new Values(formatter(state, exception), state as IEnumerable<KeyValuePair<string, object?>> ?? []);
            if (!log._queue.Writer.TryWrite(new Entry(target, logLevel, eventId, values, exception)))
                Interlocked.Increment(ref log._dropped);
        }
    }
}
