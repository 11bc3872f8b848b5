namespace Coordination.Server.Cluster;

/// <summary>Tells whether this silo needs more than about 300 ms for the rows that other silos have appended.</summary>
/// <remarks>It does not matter whether the backlog grows: the window of the writer bounds it, but a few large rows can take
/// seconds. The time is counted in reads of the tail, so that a pause of this silo is not part of it.</remarks>
internal sealed class ApplyBacklog
{
    private readonly long[] _tails = new long[3];
    private int _oldest;
    private volatile bool _isBehind;

    public bool IsBehind => _isBehind;

    /// <summary>Receives the positions about ten times per second, from one thread.</summary>
    public void Note(long tail, long applied)
    {
        _isBehind = applied < _tails[_oldest];
        _tails[_oldest] = tail;
        _oldest = (_oldest + 1) % _tails.Length;
    }
}
