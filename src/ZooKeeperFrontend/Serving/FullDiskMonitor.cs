using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.ZooKeeperFrontend.Serving;

/// <summary>Checks whether the full disk of a standalone silo has space again. The sessions that were opened in the meantime are
/// then written to the log, and their clients reconnect to them.</summary>
internal sealed class FullDiskMonitor(
    ILog log, ReadOnlySessions sessions, SiloWriter writer, Replica replica, BackgroundTasks tasks, TimeProvider time)
{
    private static readonly TimeSpan _period = TimeSpan.FromSeconds(1);

    /// <summary>Runs until it is cancelled.</summary>
    /// <exception cref="LogCorruptException">The log can no longer be trusted; the silo must stop.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("check for a full disk");
        try
        {
            while (true)
            {
                task.Progressed(_period);
                await Polling.PauseAsync(_period, time, cancellationToken);
                if (!log.IsWritable)
                    log.CheckWritable();
                sessions.EndSilent();
                if (log.IsWritable)
                    await WriteToLogAsync(task, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            task.Idle();
        }
    }

    private async Task WriteToLogAsync(BackgroundTask task, CancellationToken cancellationToken)
    {
        foreach (var session in sessions.All)
        {
            task.Progressed();
            if (session.IsLocal && !await TryWriteAsync(session, cancellationToken))
                return;
            sessions.End(session);
        }
    }

    private async Task<bool> TryWriteAsync(ReadOnlySession session, CancellationToken cancellationToken)
    {
        var (id, timeout) = (session.Tracked.Id, session.Tracked.TimeoutMilliseconds);
        var opening = new OpenSessionOperation(id, session.Password, timeout, replica.Identity);
        return (await writer.WriteAsync(Caller.Service, opening, cancellationToken)).Error != ErrorCode.SystemError;
    }
}
