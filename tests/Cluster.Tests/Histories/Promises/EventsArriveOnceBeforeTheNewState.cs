using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>A client receives each event that it watches once, in the order of the log, and before any response from a later state.
/// After setWatches, it receives the missed events once for each watch; the other watches remain set.</summary>
internal sealed class EventsArriveOnceBeforeTheNewState : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var loggedEvents = new LoggedEventIndex(history.Log);
        var missedEvents = new MissedEvents(history);
        return history.Sessions.SelectMany(session => session.Connections)
            .SelectMany(connection => new WatchedConnection(connection, loggedEvents, missedEvents).FindViolations());
    }
}
