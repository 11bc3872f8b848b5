using Coordination.Grains.Messages;

namespace Coordination.Grains;

/// <summary>Takes numbers for a session, and repeats a call whose outcome is unknown. That is safe, because a block that no caller
/// receives only leaves a gap.</summary>
/// <param name="time">The clock of the delays and of the limit.</param>
internal sealed class CounterCalls(TimeProvider time)
{
    // A session that another process has attached does not come back.
    private const int MaxMoves = 5;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);
    // Orleans waits 30 seconds for the response of a frozen silo, even after it has declared that silo dead. That declaration takes
    // longer with a longer lease, so the attempts keep this interval until the limit.
    private static readonly TimeSpan s_headStart = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_firstDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(2);

    private volatile bool _needsTicket;

    /// <summary>Makes attempts until one returns a block, or fails for a reason that a repetition does not remove.</summary>
    /// <exception cref="ZnodeException">A silo has rejected the call, or CONNECTIONLOSS: the limit has passed.</exception>
    public async Task<NumberBlock> RepeatAsync(
        string counter, Func<CancellationToken, Task<NumberBlock>> attempt, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(s_limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        // Earlier attempts continue, so that a silo that is only slow can still respond.
        List<Task<NumberBlock>> running = [];
        Exception? last = null;
        var delay = s_firstDelay;
        for (int moves = 0; !either.IsCancellationRequested;)
        {
            running.Add(Hedging.Observe(attempt(either.Token)));
            Task any = Task.WhenAny(running);
            await any.WaitAsync(s_headStart, time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var ended = running.Find(static one => one.IsCompletedSuccessfully) ?? running.Find(static one => one.IsCompleted);
            if (ended is null)
                continue;
            running.Remove(ended);
            try
            {
                return await ended.ConfigureAwait(false);
            }
            catch (Exception failure) when (IsOutcomeUnknown(failure) || (IsMove(failure) && moves < MaxMoves))
            {
                moves += IsMove(failure) ? 1 : 0;
                last = failure is OperationCanceledException ? last : failure;
            }
            await Task.Delay(delay, time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            delay = delay * 2 < s_maxDelay ? delay * 2 : s_maxDelay;
        }
        cancellationToken.ThrowIfCancellationRequested();
        string reason = $"no silo has issued numbers of the counter '{counter}' within {s_limit.TotalSeconds} s";
        var timeout = new TimeoutException(last is null ? reason : $"{reason}. The last error was: {last.Message}", last);
        throw new ZnodeException(ErrorCode.ConnectionLoss, counter, 0, timeout);
    }

    /// <summary>Makes one attempt. It sends a ticket only once a silo has asked for one, because a counter does not depend on the
    /// session, and must work after the session has ended.</summary>
    public async Task<NumberBlock> TakeAsync(ISequencerGrain sequencer, string counter, int count, Func<Task<SessionTicket>> ticket)
    {
        try
        {
            if (!_needsTicket)
                return await sequencer.TakeAsync(counter, count).ConfigureAwait(false);
        }
        catch (ZnodeException error) when (error.Code == ErrorCode.SessionClosedRequireSaslAuth)
        {
            _needsTicket = true;
        }
        return await sequencer.TakeAsync(counter, count, await ticket().ConfigureAwait(false)).ConfigureAwait(false);
    }

    // A silo that stops or dies causes exceptions of many types, which Orleans does not list.
    private static bool IsOutcomeUnknown(Exception failure) => failure switch
    {
        ZnodeException error => error.Code is ErrorCode.ConnectionLoss or ErrorCode.OperationTimeout or ErrorCode.RequestTimeout,
        _ => failure is not ArgumentException,
    };

    private static bool IsMove(Exception failure) => failure is ZnodeException { Code: ErrorCode.SessionMoved };
}
