using Coordination.Hosting.Options;
using Coordination.Server.Background;
using Coordination.Storage;
using Coordination.Storage.Values;

namespace Coordination.Hosting;

/// <summary>Without <c>--value-files</c>, it moves their bodies back into log.db.</summary>
/// <remarks>It outlives the restarts of a silo, since a transfer can replace the log in the middle of the way back.</remarks>
internal sealed partial class ValueFileKeeper
{
    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(10);
    // A reader in another program can delay the last step, which copies the WAL.
    private static readonly TimeSpan _pauseForWal = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(2);

    private bool _isMoving;

    public void Start(IDataStore store, SiloTasks tasks)
    {
        var options = tasks.Get<SiloOptions>();
        var logger = tasks.Get<ILogger<ValueFileKeeper>>();
        bool isEnabled = options[KnownOptions.ValueFiles];
        bool isSet = KnownOptions.ValueFiles.Text(options.Values) is not null;
        bool isDeclined = isSet && !isEnabled;
        if (isEnabled && store is not IValueFileStore)
            LogValueFilesIgnored(logger);
        if (isEnabled || store is not IValueFileStore folder)
            return;
        // An operator who has declined waits for the report, also if an earlier process has done the work.
        if (folder.AllowsReferences || _isMoving || isDeclined)
        {
            var task = tasks.Get<BackgroundTasks>().Get("move of the value files into log.db");
            tasks.RunOnce(stopping => MoveBackAsync(folder, store.Description, task, logger, stopping));
        }
    }

    private async Task MoveBackAsync(
        IValueFileStore folder, string path, BackgroundTask task, ILogger logger, CancellationToken stopping)
    {
        _isMoving = true;
        if (folder.AllowsReferences)
            LogMovingBack(logger, path);
        Type? reported = null;
        while (_isMoving)
        {
            task.Progressed();
            await Task.Delay(folder.AllowsReferences ? _pause : _pauseForWal, stopping);
            try
            {
                _isMoving = !folder.MoveValuesBack();
                task.Succeeded();
            }
            // The silo may never need a damaged row, and a trim or a repair removes it.
            catch (Exception failure) when (failure is LogUnavailableException or IOException or UnauthorizedAccessException
                || DiskDamage.IsCauseOf(failure) || DiskDamage.IsReadError(failure))
            {
                if (failure.GetType() != reported)
                    LogCannotMoveBack(logger, failure.Message);
                reported = failure.GetType();
                task.Failed(failure);
                await Task.Delay(_retryDelay, stopping);
            }
        }
        task.Idle();
        LogMovedBack(logger, path);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Ignoring --value-files: with --database, the log is not in a data folder")]
    private static partial void LogValueFilesIgnored(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "Moving the bodies of value files back into log.db of {Folder}, "
        + "because --value-files is not true")]
    private static partial void LogMovingBack(ILogger logger, string folder);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot move the bodies of value files back into log.db; serving and "
        + "retrying: {Cause}")]
    private static partial void LogCannotMoveBack(ILogger logger, string cause);

    [LoggerMessage(Level = LogLevel.Information, Message = "The log in {Folder} needs no value files")]
    private static partial void LogMovedBack(ILogger logger, string folder);
}
