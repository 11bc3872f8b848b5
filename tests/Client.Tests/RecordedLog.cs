using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Coordination.Testing;

/// <summary>Records log messages. The tests of the frontend and of Quartz.NET 4 also compile this file.</summary>
internal sealed class RecordedLog : ILoggerFactory, ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<(LogLevel Level, string Message, Exception? Failure)> _entries = new();

    public IReadOnlyList<string> Messages => [.. _entries.Select(static entry => entry.Message)];

    public IReadOnlyList<string> Warnings =>
        [.. _entries.Where(static entry => entry.Level >= LogLevel.Warning).Select(static entry => entry.Message)];

    /// <summary>The messages with their exceptions.</summary>
    public IReadOnlyList<(LogLevel Level, string Text)> Lines =>
        [.. _entries.Select(static entry => (entry.Level, $"{entry.Message} {entry.Failure}".TrimEnd()))];

    public void Clear() => _entries.Clear();

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _entries.Enqueue((logLevel, formatter(state, exception), exception));

    public void Dispose()
    {
    }
}
