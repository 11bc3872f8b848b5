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
        if (server.Plan.Start == SwitchStart.Join)
            return;
        if (server.State.Stage == SwitchStage.Waiting)
            server.Store(server.State with { Stage = SwitchStage.Locked }, cancellationToken);
        var origin = new SwitchOrigin(server.State.Zxid, server.State.Epoch, ExtraSessionMilliseconds: 0);
        server.Store(server.State with { Stage = SwitchStage.Importing, Origin = origin, AwaitsService = true }, cancellationToken);
        // An import appears at once. So one that an earlier run has left is complete.
        if (!hasData)
            await server.ImportAsync(cancellationToken);
        server.Store(server.State with { Stage = SwitchStage.Imported }, cancellationToken);
    }
}
