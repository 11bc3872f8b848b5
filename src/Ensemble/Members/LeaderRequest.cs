using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>A request of the silo that needs the leader. It is repeated for each new leader, and if it may have been
/// lost.</summary>
internal abstract class LeaderRequest(RaftDriver raft)
{
    private readonly long _began = raft.RequestTime;
    private LeaderRoute? _sentOn;
    private long _repeatAt;

    public long Number { get; } = raft.NextNumber();

    protected RaftDriver Raft => raft;

    protected bool WasSent => _sentOn is not null;

    protected bool IsOverdue => raft.IsLeaderless || raft.RequestTime - _began > raft.RequestTimeout;

    /// <summary>Sends, completes or fails the request, as far as the state of the member allows.</summary>
    /// <returns>Whether the request has ended.</returns>
    public abstract bool Advance();

    public abstract void Fail(Exception failure);

    /// <summary>Whether the caller has to send the request now.</summary>
    protected bool TakeAttempt()
    {
        if (raft.Route is not { } route || (route == _sentOn && raft.RequestTime < _repeatAt))
            return false;
        _sentOn = route;
        _repeatAt = raft.RequestTime + raft.Options.ElectionTimeout;
        return true;
    }

    protected LogUnavailableException Unavailable() => new(raft.IsLeaderless
        ? "this server has no contact to a leader: a majority of the ensemble cannot be reached"
        : "the ensemble does not respond in time, or this server is far behind its log");
}

internal abstract class LeaderRequest<T>(RaftDriver raft) : LeaderRequest(raft)
{
    private readonly TaskCompletionSource<T> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<T> Result => _result.Task;

    public override void Fail(Exception failure) => _result.TrySetException(failure);

    protected bool End(T result)
    {
        _result.TrySetResult(result);
        return true;
    }

    protected bool End(Exception failure)
    {
        Fail(failure);
        return true;
    }
}
