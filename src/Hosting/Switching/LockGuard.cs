using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Migration.Switching;

namespace Coordination.Hosting.Switching;

/// <summary>Ends the start of a silo if ZooKeeper has used the folder since it was locked, or has outlived the switch.</summary>
internal sealed class LockGuard(string dataDir, ZooKeeperLock folder)
{
    private readonly SwitchRules _rules = new();
    // The files at the last repeated check.
    private string? _stamp;

    /// <param name="stored">The stored state.</param>
    /// <param name="next">The state that relies on the folder.</param>
    /// <exception cref="OptionException">The silo must not continue.</exception>
    public void Check(SwitchState stored, SwitchState next)
    {
        if (!_rules.MayJoin(next))
            throw Outlived(next.Zxid);
        if (next is { Stage: SwitchStage.Used, AwaitsService: true } && FolderTraces.ReadLastZxid(folder) is var last
            && !_rules.MayJoinWithFiles(next, last))
        {
            throw Outlived(last);
        }
        bool checksLock = next.Lock != 0 && (_rules.ChecksLock(next.Stage) || _rules.ChecksUntilServed(next));
        if (!checksLock || folder.FindChange() is not { } change)
            return;
        throw _rules.MayUnlock(stored.Stage)
            ? new OptionException(
                $"{change}. Stop ZooKeeper, run 'coordination migrate unlock {dataDir}', and start the silo again")
            : Lost(change);
    }

    /// <summary>Repeats the check if a file has changed, unless the silos have served.</summary>
    /// <inheritdoc cref="Check"/>
    public void Repeat(SwitchState stored)
    {
        if (!stored.AwaitsService)
            return;
        string stamp = stored.Lock == 0 ? FolderTraces.ReadStamp(folder) : folder.ReadStamp();
        if (stamp != _stamp)
            Check(stored, stored);
        _stamp = stamp;
    }

    private OptionException Outlived(long zxid) =>
        Lost($"ZooKeeper has written up to zxid 0x{zxid:x} in {folder.LogFolder} after the import of the silos");

    private OptionException Lost(string change) => new(
        $"{change}. The silos can lack acknowledged writes, so this one does not take part. Stop ZooKeeper on all servers, and "
        + "whatever restarts it. If no silo has served yet, stop all silos, and import ZooKeeper's folders by hand. Otherwise move "
        + $"{string.Join(" and ", folder.Folders)} aside, and start this silo again. See {SwitchMember.Manual}");
}
