using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Store;
using Coordination.Ensemble.Transport;
using Coordination.Storage;

namespace Coordination.Ensemble;

/// <summary>Lets threads call the member one at a time, and stops it after its first failure.</summary>
internal sealed class MemberGate(MemberClock clock) : IPeerListener, IPeerScreen
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<Exception> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly AutoResetEvent _wake = new(initialState: false);
    private Member _member = null!;
    private Action _flush = null!;
    private long _announced;
    private long _diskAllowance;
    // Then the next sleep is one tick, which no call shortens. Otherwise each short turn would wake the thread.
    private bool _wasWoken;

    /// <summary>Completes when the member has stopped, with the reason.</summary>
    public Task<Exception> Stopped => _failure.Task;

    public CommitNotices Notices { get; } = new();

    /// <summary>Called when the member has news for its silo, or has stopped. It must not block.</summary>
    public Action? WakeSilo { get; set; }

    /// <summary>Whether the silo serves clients that write; null while none runs. It must not block.</summary>
    public Func<bool>? IsSiloServing { get; set; }

    /// <summary><see cref="Member.DiskAllowance"/> as of the last tick, without the lock.</summary>
    public TimeSpan DiskAllowance => new(Volatile.Read(ref _diskAllowance));

    /// <param name="flush">Sends the messages that a call has queued. It runs without the lock.</param>
    public void Open(Member member, Action flush) => (_member, _flush) = (member, flush);

    /// <summary>Reads the member's state, also after it has stopped.</summary>
    public T Read<T>(Func<Member, T> read)
    {
        lock (_lock)
            return read(_member);
    }

    /// <exception cref="LogCorruptException">The member has stopped.</exception>
    public T Call<T>(Func<Member, T> call) =>
        TryCall(call, static (member, call) => call(member), out var result) ? result : throw Failure(Stopped.Result);

    /// <summary>Calls the member, unless it has stopped.</summary>
    public void Post(Action<Member> call) => TryCall(
        call,
        static (member, call) =>
        {
            call(member);
            return 0;
        },
        out _);

    public Introduction Introduce() => Read(static member => member.Screen.Introduce());

    public Objection Examine(NewPeer peer) => CallForHandshake(member => member.Screen.Examine(peer));

    public string? Conclude(NewPeer peer, Objection own, Objection received) =>
        CallForHandshake(member => member.Screen.Conclude(peer, own, received));

    public void Connected(MemberId peer) => Post(member => member.Connected(peer));

    public void Disconnected(MemberId peer) => Post(member => member.Disconnected(peer));

    public void Deliver(List<Message> messages) => TryCall(
        messages,
        static (member, messages) =>
        {
            foreach (var message in messages)
                member.Receive(message);
            return 0;
        },
        out _);

    /// <summary>Waits until the member has something to do, or for a number of ticks, and passes the ticks to it.</summary>
    /// <returns>The number of ticks since the start.</returns>
    public long AwaitTicks(int maxTicks)
    {
        TimeSpan sleep;
        lock (_lock)
            sleep = clock.Plan(_wasWoken ? 1 : Math.Min(maxTicks, _member.TicksUntilDue));
        _wasWoken = _wake.WaitOne(sleep);
        Post(static _ => { });
        lock (_lock)
        {
            Volatile.Write(ref _diskAllowance, _member.DiskAllowance.Ticks);
            return clock.Now;
        }
    }

    /// <summary>Stops the member, so that it neither votes nor confirms rows any more.</summary>
    public void Stop(Exception reason)
    {
        lock (_lock)
        {
            _failure.TrySetResult(reason);
            _member.Stop(Failure(reason));
            _wake.Set();
        }
        WakeSilo?.Invoke();
    }

    private static LogCorruptException Failure(Exception reason) =>
        new($"this server has left its ensemble: {reason.Message}", reason);

    private T CallForHandshake<T>(Func<Member, T> call) =>
        TryCall(call, static (member, call) => call(member), out var result) ? result : throw new IOException("this server stops");

    private bool TryCall<TArgument, T>(TArgument argument, Func<Member, TArgument, T> call, out T result)
    {
        result = default!;
        LogTail? committed = null;
        bool hasNews;
        lock (_lock)
        {
            if (Stopped.IsCompleted)
                return false;
            try
            {
                while (clock.TryTake())
                    _member.Tick();
                result = call(_member, argument);
                if (clock.SleepsLongerThan(_member.TicksUntilDue))
                    _wake.Set();
                hasNews = _member.HasNews;
                if (!_member.IsPolled && _member.CommitIndex > _announced)
                    committed = _member.Log.FindTail(_announced = _member.CommitIndex);
            }
            catch (Exception failure)
            {
                Stop(failure is InvariantViolationException ? Contradiction(failure) : failure);
                return false;
            }
        }
        _flush();
        if (hasNews)
            WakeSilo?.Invoke();
        if (committed is { } tail)
            Notices.Committed(tail);
        return true;
    }

    private DataFolderException Contradiction(Exception failure) => new(
        $"the data folder contradicts the ensemble: {failure.Message}. If it is an earlier copy, empty it and run "
        + $"'coordination ensemble replace {_member.Id.Server}'",
        failure);
}
