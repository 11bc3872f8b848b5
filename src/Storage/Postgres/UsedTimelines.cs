using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Keeps a running silo from returning to a primary that was replaced.</summary>
/// <param name="onMoved">Called when a login has reached another primary than the login before it.</param>
internal sealed class UsedTimelines(Action onMoved)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<long, long> _highestOfSystem = [];
    private (long System, long Timeline)? _last;
    private volatile bool _isHidden;
    private int _moves;

    /// <summary>How often the silo has moved to another primary. Earlier connections may still reach the old one.</summary>
    public int Moves => Volatile.Read(ref _moves);

    /// <summary>Checks a new connection to a primary.</summary>
    /// <exception cref="WrongServerException">The silo has used a later timeline.</exception>
    public async Task AdmitAsync(NpgsqlConnection connection, bool blocks)
    {
        // Each attempt would leave an error in the server's log.
        if (_isHidden)
            return;
        if (await PostgresTimeline.ReadAsync(connection, blocks) is not { } timeline)
        {
            _isHidden = true;
            return;
        }
        long system = await PostgresTimeline.ReadSystemAsync(connection, blocks);
        if (Note(system, timeline))
            onMoved();
    }

    // Returns whether the silo has moved.
    private bool Note(long system, long timeline)
    {
        lock (_gate)
        {
            long highest = _highestOfSystem.GetValueOrDefault(system);
            if (timeline < highest)
            {
                throw new WrongServerException(
                    $"the server is a primary that was replaced: it has the timeline {timeline}, and this silo has used the "
                    + $"timeline {highest}. Shut that server down. If you have restored it on purpose, restart the silo");
            }
            _highestOfSystem[system] = timeline;
            bool hasMoved = _last is not null && _last != (system, timeline);
            _last = (system, timeline);
            if (hasMoved)
                Interlocked.Increment(ref _moves);
            return hasMoved;
        }
    }
}
