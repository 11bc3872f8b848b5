using System.Net.Sockets;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime;

namespace Coordination.Logging;

/// <summary>Orleans reports the effects of a planned stop like those of a crash. This log lowers them to debug messages, and writes
/// other failures of connections without their stack trace, which says nothing about the cause. The silo and the Orleans client
/// both compile this file.</summary>
/// <remarks>It knows only categories and public exceptions. If Orleans changes them, its messages appear unchanged.</remarks>
/// <param name="loggers">The log, which this class does not dispose.</param>
internal abstract partial class OrleansLogFilter(ILoggerFactory loggers) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName, loggers.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
    }

    /// <summary>Orleans retries the placement of grains with Polly.</summary>
    protected static bool IsOfOrleans(string category) =>
        category.StartsWith("Orleans.", StringComparison.Ordinal) || category == "Polly";

    /// <summary>Whether the first cause of an exception is a silo or a client that cannot be reached.</summary>
    protected static bool IsUnreachable(Exception? failure) =>
        failure?.GetBaseException()
            is SocketException or ConnectionResetException or ConnectionAbortedException or OrleansException;

    /// <summary>Whether a message of Orleans has no cause that could be a defect, or a fault of a disk or a database.</summary>
    protected static bool CanFollowStop(Exception? failure) =>
        failure is null || IsUnreachable(failure) || failure.GetBaseException() is TimeoutException or OperationCanceledException;

    /// <summary>Whether a warning or an error of Orleans is known to be the effect of a planned stop.</summary>
    protected abstract bool IsPlanned(string category, string message, Exception? failure);

    protected virtual bool NeedsNoStackTrace(string category, LogLevel level, Exception failure) =>
        IsOfOrleans(category) && CanFollowStop(failure)
        // A connection that ends during its handshake causes exceptions of general types.
        || (category.StartsWith("Orleans.Runtime.Messaging.Connection", StringComparison.Ordinal) && level < LogLevel.Error);

    [GeneratedRegex(@"\r?\n *(?:at |--- End of )[^\r\n]*")]
    private static partial Regex StackFrame();

    private sealed class Logger(OrleansLogFilter filter, string category, ILogger target) : ILogger
    {
        private readonly bool _isOfOrleans = IsOfOrleans(category);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => target.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => target.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;
            if (_isOfOrleans && logLevel is LogLevel.Warning or LogLevel.Error
                && filter.IsPlanned(category, formatter(state, exception), exception))
            {
                logLevel = LogLevel.Debug;
            }
            if (exception is not null && logLevel is > LogLevel.Debug and < LogLevel.Critical
                && filter.NeedsNoStackTrace(category, logLevel, exception))
            {
                exception = new BriefException(StackFrame().Replace(exception.ToString(), ""));
            }
            target.Log(logLevel, eventId, state, exception, formatter);
        }
    }

    // The types and the messages of an exception and of its causes.
    private sealed class BriefException(string text) : Exception(text)
    {
        public override string ToString() => Message;
    }
}
