using System.Net;
using Coordination.Server;
using Microsoft.Extensions.Logging;

namespace Coordination.ZooKeeperFrontend;

/// <summary>The log messages of the frontend.</summary>
internal sealed partial class FrontendLog(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger<FrontendLog>();

    // Reasons can quote what a client has sent.
    public void Closing(EndPoint? remote, string reason) => LogClosing(remote, LogText.Of(reason));

    public void HandshakeFailed(EndPoint? remote, string reason) => LogHandshakeFailed(remote, LogText.Of(reason));

    [LoggerMessage(Level = LogLevel.Warning, EventName = nameof(Closing), Message = "Closing connection {Remote}: {Reason}")]
    private partial void LogClosing(EndPoint? remote, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Closing the connection of session 0x{Session:x}: the client does not read its responses (over {Bytes} bytes)")]
    public partial void ClientNotReading(long session, long bytes);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Closing connection {Remote}: it has seen zxid 0x{Seen:x}, but this silo is at 0x{Last:x}; another silo may serve it")]
    public partial void ClientAhead(EndPoint? remote, long seen, long last);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Expiring the session of {Remote}: it has seen zxid 0x{Seen:x}, but the data was replaced and ends at 0x{Last:x}")]
    public partial void DataReplaced(EndPoint? remote, long seen, long last);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Session 0x{Session:x} attached to {Remote}, timeout {Timeout} ms")]
    public partial void Attached(EndPoint? remote, long session, int timeout);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Session 0x{Session:x} attached read-only to {Remote}, timeout {Timeout} ms")]
    public partial void AttachedReadOnly(EndPoint? remote, long session, int timeout);

    [LoggerMessage(
        Level = LogLevel.Warning, EventName = nameof(HandshakeFailed), Message = "TLS handshake with {Remote} failed: {Reason}")]
    private partial void LogHandshakeFailed(EndPoint? remote, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Reloaded the changed certificates of {Ports}")]
    public partial void CertificatesReloaded(string ports);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Cannot reload the changed certificates of {Ports}; still using the previous ones: {Reason}")]
    public partial void CannotReloadCertificates(string ports, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Trusting {Anchor} on {Ports}: {File} contains it without its root")]
    public partial void TrustingWithoutRoot(string anchor, string ports, string file);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Handshakes on {Ports} can fail: {Mistake}")]
    public partial void CertificateMistake(string ports, string mistake);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot read the changes for a watch from the log; closing its connection")]
    public partial void WatchFailed(Exception e);

    [LoggerMessage(Level = LogLevel.Information, Message = "Sending a backup to {Remote}")]
    public partial void Backup(EndPoint? remote);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot complete the backup for {Remote}")]
    public partial void BackupFailed(Exception e, EndPoint? remote);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot search the log for {Remote}")]
    public partial void SearchFailed(Exception e, EndPoint? remote);

    [LoggerMessage(Level = LogLevel.Error, Message = "Connection {Remote} failed unexpectedly; closing it")]
    public partial void Failed(Exception e, EndPoint? remote);
}
