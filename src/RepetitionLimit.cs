using System.Collections.Concurrent;

namespace Coordination.Logging;

/// <summary>Keeps any event from flooding a log: messages beyond its rate are counted, and reported in one line. The silo and the
/// Orleans client both compile this file.</summary>
/// <remarks>Audit lines pass, because each one is a record. So do debug messages, which an operator has asked for.</remarks>
/// <param name="loggers">The log, which this class does not dispose.</param>
/// <param name="time">The clock.</param>
internal sealed partial class RepetitionLimit(ILoggerFactory loggers, TimeProvider time) : ILoggerFactory
{
    /// <summary>How many messages of an event pass after a quiet time.</summary>
    public const int Burst = 100;

    public const string AuditCategory = "audit";

    /// <summary>After the burst, one message passes in this time.</summary>
    public static readonly TimeSpan Spacing = TimeSpan.FromSeconds(2);

    /// <summary>The time from the first omitted message to its summary.</summary>
    public static readonly TimeSpan SummaryDelay = TimeSpan.FromSeconds(10);

    // The program's code limits the number of keys.
    private readonly ConcurrentDictionary<(string Category, LogLevel Level, int Id, string? Name), Repetitions> _events = new();

    public ILogger CreateLogger(string categoryName)
    {
        var target = loggers.CreateLogger(categoryName);
        return categoryName == AuditCategory ? target : new Logger(this, categoryName, target);
    }

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    /// <summary>Writes the summaries that are not due yet.</summary>
    public void Dispose()
    {
        foreach (var repetitions in _events.Values)
            repetitions.Summarize();
    }

    [LoggerMessage(Message = "Omitted {Count} repetitions of the event {Event}, such as: {Example}")]
    private static partial void LogOmitted(ILogger logger, LogLevel level, long count, int @event, string example);

    private Repetitions Find(string category, LogLevel level, EventId id, ILogger target) => _events.GetOrAdd(
        (category, level, id.Id, id.Name), static (key, given) => new Repetitions(given.target, key.Level, key.Id, given.time),
        (target, time));

    private sealed class Logger(RepetitionLimit limit, string category, ILogger target) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => target.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => target.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;
            if (logLevel < LogLevel.Information
                || limit.Find(category, logLevel, eventId, target).Admit(() => formatter(state, exception)))
            {
                target.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }

    private sealed class Repetitions(ILogger target, LogLevel level, int id, TimeProvider time)
    {
        private readonly Lock _lock = new();
        // How many messages could pass at the timestamp `_counted`.
        private double _credit = Burst;
        private long _counted = time.GetTimestamp();
        private long _omitted;
        private string _example = "";
        private ITimer? _timer;

        /// <summary>Returns whether a message may pass, and otherwise counts it.</summary>
        public bool Admit(Func<string> format)
        {
            lock (_lock)
            {
                long now = time.GetTimestamp();
                _credit = Math.Min(Burst, _credit + time.GetElapsedTime(_counted, now) / Spacing);
                _counted = now;
                if (_credit >= 1)
                {
                    _credit--;
                    return true;
                }
                if (_omitted++ == 0)
                {
                    _timer = time.CreateTimer(_ => Summarize(), null, SummaryDelay, Timeout.InfiniteTimeSpan);
                    _example = format();
                }
                return false;
            }
        }

        public void Summarize()
        {
            long count;
            string example;
            lock (_lock)
            {
                _timer?.Dispose();
                (count, example) = (_omitted, _example);
                _omitted = 0;
            }
            try
            {
                if (count > 0)
                    LogOmitted(target, level, count, id, example);
            }
            catch (Exception failure) when (failure is AggregateException or ObjectDisposedException)
            {
                // A provider has failed. On the thread of a timer, that would end the process.
            }
        }
    }
}
