using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>The writes that a run has lost because its database was replaced by one without them.</summary>
/// <param name="Log">The complete lost log.</param>
/// <param name="KeptThrough">The last zxid that the new database has, too.</param>
/// <param name="ReplacedAt">Before any silo could reach the new database and after all leases on the lost one had ended, in
/// milliseconds of the run.</param>
internal sealed record Loss(CommittedLog Log, long KeptThrough, double ReplacedAt)
{
    /// <summary>The lost entries.</summary>
    public IEnumerable<LogEntry> Entries => Log.Entries.Where(entry => IsLost(entry.Header.Zxid));

    public bool IsLost(long zxid) => zxid > KeptThrough;

    /// <summary>The sessions that the lost entries open or close.</summary>
    public HashSet<long> SessionsOf(EntryKind kind) =>
        [.. Entries.Where(entry => entry.Change.Kind == kind).Select(entry => entry.Change.SessionId)];
}
