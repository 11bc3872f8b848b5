using System.IO.Pipelines;
using System.Net;
using Coordination.Server.Backups;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Starts the backups that clients read, and limits them.</summary>
/// <remarks>A backup can need 100 MB of memory. While it is read, the WAL of the checkpoint, or dead rows in PostgreSQL,
/// accumulate.</remarks>
internal sealed class ClientBackups(BackupProducer producer, FrontendLog log) : ITransferSource
{
    private const int MaxConcurrent = 2;

    private int _running;

    /// <summary>How long a backup waits for the client's next request.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long a backup may take.</summary>
    public TimeSpan MaxDuration { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The clock for the time limits.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Starts to write a backup.</summary>
    /// <param name="destination">Receives the backup, and the exception if it fails.</param>
    /// <param name="cancellationToken">Ends the backup.</param>
    /// <returns>False if too many backups are being written.</returns>
    public bool TryStart(PipeWriter destination, EndPoint? remote, CancellationToken cancellationToken)
    {
        if (Interlocked.Increment(ref _running) > MaxConcurrent)
        {
            Interlocked.Decrement(ref _running);
            return false;
        }
        log.Backup(remote);
        // It occupies a thread while it reads a data folder, or waits for a slow client.
        _ = Task.Factory.StartNew(
            () => WriteAsync(destination, cancellationToken), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        return true;
    }

    /// <summary>Logs why a backup cannot be completed.</summary>
    public void LogFailed(Exception e, EndPoint? remote) => log.BackupFailed(e, remote);

    private async Task WriteAsync(PipeWriter destination, CancellationToken cancellationToken)
    {
        Exception? failure = null;
        try
        {
            await producer.WriteAsync(destination.AsStream(leaveOpen: true), cancellationToken);
        }
        catch (Exception e)
        {
            failure = e;
        }
        // Before the client can read the end, so that it can begin another backup then.
        Interlocked.Decrement(ref _running);
        await destination.CompleteAsync(failure);
    }
}
