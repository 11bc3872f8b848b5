using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The log is read from a position without verifying the prefix, which can be another one after a restore.</summary>
internal sealed class UncheckedPrefix : Mutations
{
    public override SimulatedLog MakeLog(SimulatedDatabase database, DatabaseLink link) => new Log(database, link);

    private sealed class Log(SimulatedDatabase database, DatabaseLink link) : SimulatedLog(database, link)
    {
        protected override LogTail CheckPrefix(LogTail prefix) => Database.Tail;

        // The checksums would reveal the defect.
        protected override void CheckChain(LogTail after, List<LogRow> rows)
        {
        }
    }
}
