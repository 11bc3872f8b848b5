namespace Coordination.Storage.Postgres;

/// <param name="Cause">What holds vacuum back.</param>
/// <param name="Duration">For how long the silo has seen vacuum held back.</param>
/// <param name="GrownBytes">How much the table of the log has grown in that time.</param>
internal sealed record VacuumDelay(string Cause, TimeSpan Duration, long GrownBytes);

/// <summary>Decides from a series of states whether vacuum is held back for long enough to harm.</summary>
/// <remarks>Each dump holds it back for a while, and the table keeps its size afterwards. So neither a holder nor the size is a
/// fault by itself. The silo measures the time, because an ordinary role cannot see when another's transaction began.</remarks>
/// <param name="retention">The bytes of the log that are kept.</param>
/// <param name="time">The clock.</param>
internal sealed class VacuumWatch(long retention, TimeProvider time)
{
    private const long MinGrowth = 64 << 20;

    private static readonly TimeSpan _minDuration = TimeSpan.FromSeconds(20);
    // Even without writes, each heartbeat leaves a dead row, which the later ones have to pass.
    private static readonly TimeSpan _maxDuration = TimeSpan.FromHours(1);

    // A state since which vacuum could free no row, and its time.
    private DatabaseState? _first;
    private long _since;

    /// <returns>Null if there is nothing to report.</returns>
    public VacuumDelay? Observe(DatabaseState state)
    {
        if (_first is null || FindCause(_first, state) is not { } cause)
        {
            _first = state;
            _since = time.GetTimestamp();
            return null;
        }
        var delay = new VacuumDelay(cause, time.GetElapsedTime(_since), Math.Max(0, state.LogBytes - _first.LogBytes));
        bool hasGrown = delay.GrownBytes >= Math.Max(MinGrowth, retention);
        return delay.Duration >= (hasGrown ? _minDuration : _maxDuration) ? delay : null;
    }

    private static string? FindCause(DatabaseState first, DatabaseState state)
    {
        if (state.Holders.Oldest is { } holder && state.NextTransaction - holder.Age < first.NextTransaction)
            return holder.Name;
        if (state.VacuumSettings.Length > 0)
            return state.VacuumSettings;
        return state.Holders.IsIncomplete && state.IsLogMostlyDead ? "something that the silo's role may not see" : null;
    }
}
