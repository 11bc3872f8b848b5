using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The log reports appends with an unknown outcome as committed.</summary>
internal sealed class EarlyAcknowledgement : Mutations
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
                return true;
            }
        }
    }
}
