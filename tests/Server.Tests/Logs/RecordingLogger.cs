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

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        lock (_lines)
            _lines.Add((logLevel, formatter(state, exception)));
    }
}
