using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;

namespace Coordination.Hosting.Switching;

/// <summary>The switch in place of a standalone ZooKeeper, which is its own majority.</summary>
internal static class SingleSwitch
{
    /// <summary>Locks and imports ZooKeeper's folder, unless the silo has its data.</summary>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public static async Task RunAsync(ReplacedServer server, bool hasData, CancellationToken cancellationToken)
    {
        if (!hasData)
            server.ExpectWritable();
        server.ReadState();
        var stage = server.State.Stage;
        if (hasData && stage != SwitchStage.Importing)
            return;
        if (server.Rules.IsUsed(stage))
        {
            throw new OptionException(
                $"a silo has replaced ZooKeeper in {server.DataDir}, but its data folder is empty. Mount that folder, or restore a "
                + "backup. To accept the loss of all writes since the switch, run 'coordination migrate import'");
        }
        if (stage == SwitchStage.Waiting && !server.Counts(cancellationToken))
        {
            throw new OptionException(
                $"cannot replace ZooKeeper: {server.Problem}. To begin with an empty tree, remove {KnownOptions.ReplaceZooKeeper}");
        }
        server.Prepare();
        if (stage == SwitchStage.Waiting)
            server.Store(server.State with { Stage = SwitchStage.Locked }, cancellationToken);
        var origin = new SwitchOrigin(server.State.Zxid, server.State.Epoch, ExtraSessionMilliseconds: 0);
        server.Store(server.State with { Stage = SwitchStage.Importing, Origin = origin }, cancellationToken);
        // An import appears at once. So one that an earlier run has left is complete.
        if (!hasData)
            await server.ImportAsync(cancellationToken);
        server.Store(server.State with { Stage = SwitchStage.Imported }, cancellationToken);
    }
}
