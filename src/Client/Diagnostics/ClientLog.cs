using Microsoft.Extensions.Logging;

namespace Coordination.Client.Diagnostics;

internal sealed partial class ClientLog(ILogger logger)
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Opened session 0x{Session:x} at {Server} with a timeout of {Timeout}")]
    internal partial void Opened(long session, ServerAddress server, TimeSpan timeout);

    [LoggerMessage(Level = LogLevel.Information, Message = "Reconnected session 0x{Session:x} to {Server} with a timeout of {Timeout}")]
    internal partial void Attached(long session, ServerAddress server, TimeSpan timeout);

    [LoggerMessage(Level = LogLevel.Information, Message = "Moved session 0x{Session:x} to a silo with fewer clients at {Server}")]
    internal partial void Moved(long session, ServerAddress server);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Not moving the session to {Server}: {Reason}")]
    internal partial void NotMoving(ServerAddress server, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Server} has changed the session timeout from {Requested} to {Timeout}. Change the option SessionTimeout, or "
            + "the server's --min-session-timeout or --max-session-timeout (minSessionTimeout and maxSessionTimeout in ZooKeeper)")]
    internal partial void TimeoutChanged(ServerAddress server, TimeSpan requested, TimeSpan timeout);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Connected to the read-only server {Server}; looking for a read-write server")]
    internal partial void AttachedReadOnly(ServerAddress server);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Cannot connect to {Server}: {Reason}")]
    internal partial void ConnectFailed(ServerAddress server, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Cannot connect to any server; retrying. {Failures}")]
    internal partial void NoServerAvailable(string failures);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Session 0x{Session:x} lost its connection to {Server}: {Reason}")]
    internal partial void Lost(long session, ServerAddress server, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Session 0x{Session:x} ended: {End}")]
    internal partial void Ended(long session, SessionEnd end);

    [LoggerMessage(Level = LogLevel.Information, Message = "Closed session 0x{Session:x}")]
    internal partial void Closed(long session);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Not retrying {Request}: the connection was lost {Losses} times in a row")]
    internal partial void RetriesExhausted(string request, int losses);

    [LoggerMessage(Level = LogLevel.Error, Message = "Authentication failed; the client stops connecting: {Reason}")]
    internal partial void AuthenticationFailed(string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "A watcher threw an exception")]
    internal partial void WatcherFailed(Exception exception);

    [LoggerMessage(Level = LogLevel.Error, Message = "A session state listener threw an exception")]
    internal partial void ListenerFailed(Exception exception);

    [LoggerMessage(Level = LogLevel.Critical, Message = "The client stopped after an unexpected error")]
    internal partial void Failed(Exception exception);
}
