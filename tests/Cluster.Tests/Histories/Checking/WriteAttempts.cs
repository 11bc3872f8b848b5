using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>Groups the requests that are attempts at the same write: those of a session with the same number.</summary>
internal sealed class WriteAttempts(RunHistory history)
{
    private readonly ILookup<(long Session, long Number), Operation> _numbered = history.Operations
        .Where(operation => operation.Number is not null)
        .ToLookup(operation => (operation.Session.Id, operation.Number!.Value.Number));

    /// <summary>All attempts at each numbered write.</summary>
    public IEnumerable<IGrouping<(long Session, long Number), Operation>> Numbered => _numbered;

    /// <summary>All attempts at a write.</summary>
    public IEnumerable<Operation> Of(Operation write) =>
        write.Number is { } given ? _numbered[(write.Session.Id, given.Number)] : [write];

    /// <summary>The log entries of a write: at most one, unless a promise is violated.</summary>
    public IReadOnlyList<LogEntry> EntriesOf(Operation write) =>
        [.. Of(write).SelectMany(attempt => history.Log.Of(attempt.Session.Id, attempt.Xid))];
}
