using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Clients;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>No two clients hold the lock of <see cref="LockRecipe"/> at the same time. This promise uses only what clients
/// know, and not the log.</summary>
internal sealed class LocksHaveOneHolder : IPromise
{
    // As in SessionsEndByCloseOrTimeout.
    private const double Rounding = 50;

    public IEnumerable<string> FindViolations(RunHistory history)
    {
        Hold? latest = null;
        foreach (var hold in Holds(history).OrderBy(hold => hold.Acquired.CompletedAt))
        {
            if (latest is not null && hold.Acquired.CompletedAt < latest.Until && hold.Path != latest.Path)
                yield return $"{latest.Path} holds the lock until {latest.Until:0} ms, but {hold.Path} acquires it: {hold.Acquired}";
            if (latest is null || hold.Until > latest.Until)
                latest = hold;
        }
    }

    /// <summary>A client holds the lock from a list in which its znode is first. It stops when it sends the delete or the close, or
    /// when its session may have expired.</summary>
    public static IEnumerable<Hold> Holds(RunHistory history)
    {
        var deletes = history.Operations.Where(operation => operation.Request is DeleteRequest)
            .ToLookup(operation => ((DeleteRequest)operation.Request).Path);
        foreach (var session in history.Sessions)
        {
            var own = session.Operations.Where(operation => operation is { IsAcknowledged: true, Request: CreateRequest })
                .Select(operation => operation.Response!.Path).ToHashSet();
            var closes = session.Operations.Where(operation => operation.Request is CloseRequest).ToList();
            double expiry = EarliestExpiry(session);
            foreach (var list in session.Operations)
            {
                if (LockRecipe.FirstOf(list) is not { } first || !own.Contains(first))
                    continue;
                double until = deletes[first].Concat(closes).Select(release => release.SentAt).Append(expiry).Min();
                if (list.CompletedAt < until)
                    yield return new Hold(first, list, until);
            }
        }
    }

    // A client gives up its locks when it has had no response for the timeout, even if a later one arrives.
    private static double EarliestExpiry(SessionHistory session)
    {
        double? expiry = null;
        foreach (var contact in session.Contacts.OrderBy(contact => contact.Received).TakeWhile(contact => !(contact.Received > expiry)))
            expiry = Math.Max(expiry ?? 0, contact.Sent + session.Timeout.TotalMilliseconds - Rounding);
        return expiry ?? 0;
    }

    internal sealed record Hold(string Path, Operation Acquired, double Until);
}
