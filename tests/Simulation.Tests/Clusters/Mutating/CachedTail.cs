using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The log returns a cached tail instead of reading it from the database.</summary>
internal sealed class CachedTail : Mutations
{
    public override SimulatedLog MakeLog(SimulatedDatabase database, DatabaseLink link) => new Log(database, link);

    private sealed class Log(SimulatedDatabase database, DatabaseLink link) : SimulatedLog(database, link)
    {
        private const int MaxResponses = 3;

        private LogTail _remembered;
        private int _responses = MaxResponses;

        public override async ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken)
        {
            if (_responses++ < MaxResponses)
                return _remembered;
            _responses = 0;
            return _remembered = await base.ReadTailAsync(cancellationToken);
        }

        public override async ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
        {
            bool isCommitted = await base.AppendAsync(rows, expected);
            _remembered = isCommitted ? rows[^1].AsTail() : expected;
            return isCommitted;
        }
    }
}
