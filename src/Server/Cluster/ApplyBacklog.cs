namespace Coordination.Server.Cluster;

/// <summary>Tells whether the other silos append rows faster than this one applies them.</summary>
/// <remarks>A silo that catches up after a pause has a large backlog, too, but a shrinking one.</remarks>
internal sealed class ApplyBacklog
{
    private const int MinGrowths = 2;

    private long _rows;
    private long _tail;
    private volatile int _growths;

    public bool IsGrowing => _growths >= MinGrowths;

    /// <summary>Receives the positions about ten times per second, from one thread.</summary>
    public void Note(long tail, long applied)
    {
        bool isGrowing = applied < _tail && tail - applied > _rows;
        (_tail, _rows, _growths) = (tail, tail - applied, isGrowing ? Math.Min(MinGrowths, _growths + 1) : 0);
    }
}
