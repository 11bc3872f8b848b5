using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Coordination.Cluster.Tests.Gateways;

/// <summary>The log messages of an application in the test process, as lines in the format of a silo.</summary>
internal sealed class ApplicationOutput : ILoggerProvider
{
    private static readonly string[] s_levels = ["trce", "dbug", "info", "warn", "fail", "crit"];

    private readonly ConcurrentQueue<string> _lines = new();

    public string Text => string.Join('\n', _lines);

    public ILogger CreateLogger(string categoryName) => new Logger(categoryName, _lines);

    public void Dispose()
    {
    }

    private sealed class Logger(string category, ConcurrentQueue<string> lines) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            string message = $"{formatter(state, exception)} {exception}".ReplaceLineEndings(" ");
            lines.Enqueue($"{DateTime.UtcNow:O} {s_levels[(int)logLevel]}: {category}[{eventId.Id}] {message}");
        }
    }
}
