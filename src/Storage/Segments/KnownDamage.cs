namespace Coordination.Storage.Segments;

/// <summary>The latest row of a log that a reader has found damaged, until that row is trimmed. It is thread-safe.</summary>
internal sealed class KnownDamage
{
    private readonly Lock _gate = new();
    private long _position;
    private volatile string? _cause;

    /// <summary>Null if no such row is known.</summary>
    public string? Cause => _cause;

    public void Add(long position, string cause)
    {
        lock (_gate)
        {
            if (position > _position)
                (_position, _cause) = (position, cause);
        }
    }

    public void Trim(long last)
    {
        lock (_gate)
        {
            if (last >= _position)
                (_position, _cause) = (last, null);
        }
    }
}
