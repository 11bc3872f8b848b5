using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Silo;

/// <summary>Logs start and shutdown. The lines of <see cref="StartupBanner"/> have no timestamps.</summary>
internal sealed partial class LifetimeLog(
    ServerVersion version, ConnectionTable connections, IHostApplicationLifetime lifetime, ILogger<LifetimeLog> logger)
{
    public void Started()
    {
        LogStarted(version.ToString(), Environment.ProcessId);
        lifetime.ApplicationStopping.Register(() => LogStopping(connections.Count));
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Started version {Version} as process {Process}")]
    private partial void LogStarted(string version, int process);

    [LoggerMessage(Level = LogLevel.Information, Message = "Shutting down; closing {Connections} client connections")]
    private partial void LogStopping(int connections);

    [LoggerMessage(Level = LogLevel.Information, Message = "Stopped with exit code {ExitCode}")]
    public static partial void LogStopped(ILogger logger, int exitCode);
}
