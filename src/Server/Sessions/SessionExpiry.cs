using Coordination.Server.Background;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Sessions;

/// <summary>Closes the sessions whose clients have been silent for their timeout.</summary>
internal sealed partial class SessionExpiry(
    SessionTracker tracker, SessionCalls sessions, TimeProvider time, ILogger<SessionExpiry> logger,
    BackgroundTasks tasks)
{
    private const int MaxConcurrent = 256;
    private const int MaxLogged = 10;

    private static readonly TimeSpan _slowBatch = TimeSpan.FromSeconds(1);

    private readonly BackgroundTask _task = tasks.Get("session expiry");
    private long _expired;

    /// <summary>How many sessions have expired since the start.</summary>
    public long Expired => Volatile.Read(ref _expired);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var closing = Task.CompletedTask;
        try
        {
            while (true)
            {
                await Task.Delay(tracker.UntilNextTick, time, cancellationToken);
                // Also while sessions are being closed: otherwise the tracker would assume a pause of this silo, and give all
                // sessions their full timeout again. The next tick returns these sessions again.
                var silent = tracker.Advance();
                if (!closing.IsCompleted)
                    continue;
                await closing;
                // Not at every tick: this loop continues while the closing of sessions hangs.
                _task.Progressed(tracker.TickTime);
                closing = CloseAsync(silent, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            await closing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CloseAsync(IReadOnlyList<TrackedSession> silent, CancellationToken cancellationToken)
    {
        var expired = new List<long>();
        Exception? failure = null;
        bool usesGrains = true;
        foreach (var batch in silent.Chunk(MaxConcurrent))
        {
            cancellationToken.ThrowIfCancellationRequested();
            _task.Progressed(tracker.TickTime);
            long started = time.GetTimestamp();
            var results = await Task.WhenAll(batch.Select(session => ExpireAsync(session, usesGrains)));
            // Otherwise grains that hang would delay each batch.
            usesGrains &= time.GetElapsedTime(started) < _slowBatch;
            foreach (var (session, isExpired, exception) in results)
            {
                if (isExpired)
                    expired.Add(session);
                failure ??= exception;
            }
        }
        if (expired.Count > 0)
            LogExpired(expired.Count, string.Join(", ", expired.Take(MaxLogged).Select(static session => $"0x{session:x}")));
        // Only the first failure is logged: a disk may remain full for long.
        if (failure is not null && _task.Cause is null)
            LogExpiryFailed(failure);
        if (failure is null)
            _task.Succeeded();
        else
            _task.Failed(failure);
    }

    private async Task<(long Session, bool IsExpired, Exception? Failure)> ExpireAsync(TrackedSession session, bool usesGrain)
    {
        try
        {
            if (!await sessions.ExpireAsync(session.Id, session.AttachZxid, usesGrain))
                return (session.Id, false, null);
            Interlocked.Increment(ref _expired);
            return (session.Id, true, null);
        }
        catch (Exception e)
        {
            // Whatever the reason, the silo continues. The next tick returns the session again.
            return (session.Id, false, e);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Expired {Count} sessions, whose clients sent nothing within their timeout: {Sessions}")]
    private partial void LogExpired(int count, string sessions);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot expire sessions; retrying")]
    private partial void LogExpiryFailed(Exception e);
}
