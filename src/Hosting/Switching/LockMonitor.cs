using Coordination.Ensemble.Switching;
using Coordination.Hosting.Diagnosing;
using Coordination.Inspection.Diagnosing;
using Coordination.Migration.Switching;
using Coordination.Server.Background;

namespace Coordination.Hosting.Switching;

/// <summary>Reports a replaced ZooKeeper that can run again or has run again, because two services could then grant the same
/// lock.</summary>
internal sealed partial class LockMonitor(ZooKeeperLock folder, BackgroundTasks tasks, ILogger<LockMonitor> logger) : IChecks
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    private volatile string? _change;
    private string? _stamp;

    public IEnumerable<Finding> Find(string address) => _change is not { } change ? [] :
    [
        Finding.Critical(
            Causes.ChangedZooKeeper, $"The folder of the ZooKeeper server that {address} has replaced is not as it was locked.",
            $"The silo has found that {change}.",
            $"Stop ZooKeeper if it runs. Save what you need from {folder.Folder}, and then move that folder aside."),
    ];

    public void Start(SiloTasks silo) => silo.Run(RunAsync);

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("check of the replaced ZooKeeper");
        using var timer = new PeriodicTimer(_interval);
        do
        {
            task.Progressed(_interval);
            folder.Renew();
            string? change = FindChange();
            if (change is not null && change != _change)
                LogChangedFolder(change);
            _change = change;
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    private string? FindChange()
    {
        try
        {
            string stamp = folder.ReadStamp();
            if (stamp == _stamp)
                return _change;
            string? change = folder.Read() is { } state && new SwitchRules().HasOutlivedSwitch(state)
                ? $"ZooKeeper has written up to zxid 0x{state.Zxid:x} in {folder.LogFolder} after the switch, and the silos lack "
                    + "those writes"
                : folder.FindChange();
            _stamp = stamp;
            return change;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _stamp = null;
            return $"it cannot be checked: {failure.Message.TrimEnd('.')}";
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The folder of the replaced ZooKeeper server has changed: {Change}")]
    private partial void LogChangedFolder(string change);
}
