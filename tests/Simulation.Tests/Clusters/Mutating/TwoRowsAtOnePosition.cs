using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The log accepts a row at a position that already has one, so that two silos continue with different rows.</summary>
internal sealed class TwoRowsAtOnePosition : Mutations
{
    public override SimulatedLog MakeLog(SimulatedDatabase database, DatabaseLink link) => new Log(database, link);

    private sealed class Log(SimulatedDatabase database, DatabaseLink link) : SimulatedLog(database, link)
    {
        protected override bool TryInsert(LogRow[] rows, LogTail expected) =>
            base.TryInsert(rows, expected) || Database.Tail.Position == rows[0].Position;
    }
}
