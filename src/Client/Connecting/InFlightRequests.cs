using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Coordination.Client.Requests;

namespace Coordination.Client.Connecting;

/// <summary>The requests that were written to a connection and not answered yet.</summary>
internal sealed class InFlightRequests(int max)
{
    // Responses to auth packets have an xid of their own, and may overtake other responses.
    private readonly ConcurrentQueue<PendingRequest> _auths = new();
    private readonly ConcurrentQueue<PendingRequest> _others = new();
    private int _count;

    internal int Count => Volatile.Read(ref _count);

    internal bool HasRoom => Count < max;

    internal void Add(PendingRequest request)
    {
        Interlocked.Increment(ref _count);
        _others.Enqueue(request);
    }

    internal void AddAuth(PendingRequest request)
    {
        Interlocked.Increment(ref _count);
        _auths.Enqueue(request);
    }

    internal bool TryPeek([NotNullWhen(true)] out PendingRequest? request) => _others.TryPeek(out request);

    internal bool TryTake([NotNullWhen(true)] out PendingRequest? request) => _others.TryDequeue(out request);

    internal bool TryTakeAuth([NotNullWhen(true)] out PendingRequest? request) => _auths.TryDequeue(out request);

    /// <summary>Makes room for other requests. Called once for all responses that arrived together.</summary>
    internal void Release(int answered) => Interlocked.Add(ref _count, -answered);

    /// <summary>Takes all requests, in the order in which they were sent, after the connection was closed.</summary>
    internal List<PendingRequest> TakeAll()
    {
        List<PendingRequest> unanswered = [.. _auths, .. _others];
        _auths.Clear();
        _others.Clear();
        return unanswered;
    }
}
