using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>After the database has been replaced, silos serve neither lost data nor sessions whose opening was lost.</summary>
internal sealed class LostWritesAreNotServed : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        if (history.Loss is not { } loss)
            yield break;
        var opened = loss.SessionsOf(EntryKind.OpenSession);
        foreach (var connection in history.Sessions.SelectMany(session => session.Connections))
        {
            if (connection.OpenedAt >= loss.ReplacedAt)
            {
                if (opened.Contains(connection.Session.Id))
                {
                    yield return $"session 0x{connection.Session.Id:x} was lost, but {connection.Server} accepted it "
                        + $"at {connection.OpenedAt:0} ms";
                }
                continue;
            }
            if (LossSplit.FirstLost(connection, loss) is null)
                continue;
            foreach (var operation in connection.Operations)
            {
                if (operation.Response is { IsServiceError: false } && operation.CompletedAt >= loss.ReplacedAt)
                    yield return $"the database was replaced at {loss.ReplacedAt:0} ms: {operation}";
            }
            foreach (var watchEvent in connection.Events.Where(watchEvent => watchEvent.At >= loss.ReplacedAt))
                yield return $"the database was replaced at {loss.ReplacedAt:0} ms: {watchEvent}";
        }
    }
}
