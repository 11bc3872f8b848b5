using System.Collections.Concurrent;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>A connection of a session to one silo.</summary>
internal sealed class ConnectionHistory(SessionHistory session, int number, string server)
{
    public SessionHistory Session => session;

    /// <summary>The index among the session's connections.</summary>
    public int Number => number;

    public string Server => server;

    /// <summary>At or after the server accepted the connection, in milliseconds of the run.</summary>
    public double OpenedAt => Pings.TryPeek(out var handshake) ? handshake.Received : 0;

    /// <summary>In the order of sending.</summary>
    public List<Operation> Operations { get; } = [];

    /// <summary>In the order of arrival.</summary>
    public List<ReceivedEvent> Events { get; } = [];

    /// <summary>The times of the handshake and of the pings.</summary>
    public ConcurrentQueue<ContactTime> Pings { get; } = [];

    /// <summary>Returns the watches that are still set at the end of the connection, given those at its beginning.</summary>
    public WatchSet WatchesLeft(WatchSet before)
    {
        var watches = before.Copy();
        foreach (var (completed, watchEvent) in Frames())
        {
            if (watchEvent is not null)
                watches.RemoveTriggered(watchEvent.Type, watchEvent.Path);
            else if (completed is { Request: ReadRequest { Watch: true } read, Response: { IsServiceError: false } response })
                watches.Set(read.Kind, read.Path, response.Error);
            else if (completed is { Request: AddWatchRequest added, Response.Error: ErrorCode.Ok })
                watches.Set(added.Mode, added.Path);
        }
        return watches;
    }

    /// <summary>Responses and events in the order of arrival.</summary>
    public IEnumerable<(Operation? Completed, ReceivedEvent? Event)> Frames()
    {
        var completed = Operations.Where(operation => operation.Response is not null)
            .OrderBy(operation => operation.Response!.Arrival).ToList();
        int next = 0;
        foreach (var watchEvent in Events)
        {
            for (; next < completed.Count && completed[next].Response!.Arrival < watchEvent.Arrival; next++)
                yield return (completed[next], null);
            yield return (null, watchEvent);
        }
        for (; next < completed.Count; next++)
            yield return (completed[next], null);
    }
}
