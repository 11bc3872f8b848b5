using Microsoft.Extensions.Logging;

namespace Coordination.ZooKeeperFrontend.Auditing;

/// <summary>Records what administrators do to clients. Without an audit log, the lines go to the silo's log, as the changes of the
/// console do.</summary>
internal sealed partial class OperatorAudit(ILoggerFactory loggers, AuditLog? audit = null)
{
    public void Write(string line)
    {
        if (audit is not null)
            audit.TakeLine(line);
        else
            LogLine(loggers.CreateLogger("audit"), line);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Line}")]
    private static partial void LogLine(ILogger logger, string line);
}
