using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The log sometimes skips a row when it is read.</summary>
internal sealed class SkippedRow : Mutations
{
    public override SimulatedLog MakeLog(SimulatedDatabase database, DatabaseLink link) => new Log(database, link);

    private sealed class Log(SimulatedDatabase database, DatabaseLink link) : SimulatedLog(database, link)
    {
        protected override List<LogRow> Find(long position, long through)
        {
            var rows = base.Find(position, through);
            if (rows.Count > 1 && rows[0].Position % 8 == 0)
                rows.RemoveAt(0);
            return rows;
        }

        // The checksums would reveal the defect.
        protected override void CheckChain(LogTail after, List<LogRow> rows)
        {
        }
    }
}
