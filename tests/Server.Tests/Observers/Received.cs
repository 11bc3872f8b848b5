namespace Coordination.Server.Tests.Observers;

/// <summary>The messages that an observer has received, in order.</summary>
internal sealed class Received<T>
{
    private readonly List<T> _received = [];

    public T[] All
    {
        get
        {
            lock (_received)
                return [.. _received];
        }
    }

    public int Count
    {
        get
        {
            lock (_received)
                return _received.Count;
        }
    }

    public void Add(T message)
    {
        lock (_received)
            _received.Add(message);
    }

    /// <summary>Waits for a number of messages, and checks that no more arrive.</summary>
    public async Task<T[]> ExactlyAsync(int count)
    {
        await Wait.UntilAsync(() => Count >= count, $"{count} messages are heard, not {Count}");
        await Task.Delay(Wait.Short);
        Assert.Equal(count, Count);
        return All;
    }
}
