using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>An append with an unknown outcome is reported as rejected, so that the silo repeats it.</summary>
internal sealed class UnknownOutcomeAsRejection : Mutations
{
    public override SimulatedLog MakeLog(SimulatedDatabase database, DatabaseLink link) => new Log(database, link);

    private sealed class Log(SimulatedDatabase database, DatabaseLink link) : SimulatedLog(database, link)
    {
        public override async ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
        {
            try
            {
                return await base.AppendAsync(rows, expected);
            }
            catch (LogOutcomeUnknownException)
            {
                return false;
            }
        }
    }
}
