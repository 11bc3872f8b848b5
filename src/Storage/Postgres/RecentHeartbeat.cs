using System.Diagnostics;

namespace Coordination.Storage.Postgres;

/// <summary>Knows whether a heartbeat of this silo has recently committed, and sends one if none has.</summary>
/// <param name="sendExtra">Commits a heartbeat within the database's timeouts. Returns false if the silo is not in the
/// table.</param>
internal sealed class RecentHeartbeat(Func<Task<bool>> sendExtra)
{
    // Twice the interval of the default lease, so that a healthy silo sends no extra heartbeat.
    private static readonly TimeSpan _maxAge = TimeSpan.FromSeconds(2);

    private volatile Heartbeat? _lastSent;
    private volatile Heartbeat? _lastCommitted;

    /// <summary>Sends a heartbeat, and notes its result.</summary>
    public async Task<bool> TrackAsync(Func<Task<bool>> send)
    {
        var heartbeat = new Heartbeat(Stopwatch.GetTimestamp(), send());
        _lastSent = heartbeat;
        bool isCommitted = await heartbeat.Result;
        if (isCommitted)
            _lastCommitted = heartbeat;
        return isCommitted;
    }

    /// <summary>Returns when a heartbeat has committed that began at most two seconds before this call.</summary>
    /// <exception cref="LogUnavailableException">The heartbeat has failed.</exception>
    public async ValueTask RequireAsync()
    {
        if (IsRecent(_lastCommitted))
            return;
        // On a slow database, a second heartbeat would delay the next regular one.
        if (_lastSent is { } running && IsRecent(running))
        {
            await ((Task)running.Result).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.Result is { IsCompletedSuccessfully: true, Result: true })
                return;
        }
        if (!await TrackAsync(sendExtra))
            throw new LogUnavailableException("this silo is no longer in the table of silos");
    }

    private static bool IsRecent(Heartbeat? heartbeat) =>
        heartbeat is not null && Stopwatch.GetElapsedTime(heartbeat.Began) <= _maxAge;

    private sealed record Heartbeat(long Began, Task<bool> Result);
}
