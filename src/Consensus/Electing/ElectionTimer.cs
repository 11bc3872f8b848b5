namespace Coordination.Consensus.Electing;

/// <summary>Measures the time since the last sign of a leader in ticks.</summary>
/// <remarks>Noticing a lost leader needs no disk, but an election does: the candidate flushes its vote, and then the voters flush
/// theirs. A timeout that is shorter would abandon every election. So once a term has begun, the timeout grows with the time of a
/// flush. Because the disks of others may be slower, it also doubles with each further term without a leader.</remarks>
internal sealed class ElectionTimer
{
    // Each of the two flushes can wait for an earlier one.
    private const int FlushesPerElection = 4;
    private const int MaxDoublings = 4;

    private readonly int _timeout;
    private readonly Random _random;
    private int _elapsed;
    private int _randomTimeout;
    private int _termsWithoutLeader;

    public ElectionTimer(RaftOptions options)
    {
        _timeout = options.ElectionTimeout;
        _random = new Random(options.Seed);
        RestartRandomly();
    }

    /// <summary>The ticks that the flushes of an election can take.</summary>
    public int DiskAllowance { get; private set; }

    /// <summary>Whether the minimum timeout has passed, within which a member ignores elections.</summary>
    public bool IsMinimumOver => _elapsed >= _timeout;

    /// <summary>Whether the random timeout has passed, after which a member starts an election.</summary>
    public bool IsOver => Remaining <= 0;

    /// <summary>The ticks until <see cref="IsOver"/>.</summary>
    public int Remaining =>
        (_termsWithoutLeader == 0 ? _randomTimeout : (_randomTimeout << (_termsWithoutLeader - 1)) + DiskAllowance) - _elapsed;

    public void Tick() => _elapsed++;

    public void SetFlushTime(int ticks) => DiskAllowance = FlushesPerElection * ticks;

    public void BeginTerm() => _termsWithoutLeader = Math.Min(_termsWithoutLeader, MaxDoublings) + 1;

    /// <summary>Doubles the timeout twice, until there is a leader.</summary>
    public void HoldBack() => _termsWithoutLeader = Math.Min(_termsWithoutLeader + 1, MaxDoublings) + 1;

    /// <summary>Restarts with the timeout for a known leader.</summary>
    public void FindLeader() => (_elapsed, _termsWithoutLeader) = (0, 0);

    public void Restart() => _elapsed = 0;

    /// <summary>Restarts with another random timeout, so that candidates with equal votes do not repeat their collision.</summary>
    public void RestartRandomly()
    {
        _elapsed = 0;
        _randomTimeout = _timeout + _random.Next(_timeout);
    }
}
