using Microsoft.Extensions.Logging;

namespace Coordination.Server.Tests.Logs;

/// <summary>Records log messages from level information on.</summary>
internal sealed class RecordingLogger<T> : ILogger<T>
{
    private readonly List<(LogLevel Level, string Text)> _lines = [];

    public (LogLevel Level, string Text)[] All
    {
        get
        {
            lock (_lines)
                return [.. _lines];
        }
    }

    public string[] Lines => [.. All.Select(static line => $"{line.Level}: {line.Text}")];

    /// <summary>Returns a factory whose loggers of all categories record here.</summary>
    public ILoggerFactory AsFactory() => new Factory(this);

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        lock (_lines)
            _lines.Add((logLevel, formatter(state, exception)));
    }

    private sealed class Factory(ILogger logger) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => logger;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
