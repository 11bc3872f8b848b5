using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Migration.Switching;

namespace Coordination.Hosting.Switching;

/// <summary>Ends the start of a silo if ZooKeeper has used the folder since it was locked.</summary>
internal sealed class LockGuard(string dataDir, ZooKeeperLock folder)
{
    private readonly SwitchRules _rules = new();

    /// <param name="state">The stored state.</param>
    /// <param name="next">The stage that relies on it.</param>
    /// <exception cref="OptionException">The folder has changed.</exception>
    public void ExpectUnchanged(SwitchState state, SwitchStage next)
    {
        if (!_rules.ChecksLock(next) || folder.FindChange() is not { } change)
            return;
        throw new OptionException(_rules.MayUnlock(state.Stage)
            ? $"{change}. Stop ZooKeeper, run 'coordination migrate unlock {dataDir}', and start the silo again"
            : $"{change}. The switch cannot continue: see {SwitchMember.Manual}");
    }
}
