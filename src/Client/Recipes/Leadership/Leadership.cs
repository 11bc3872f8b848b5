namespace Coordination.Client.Recipes;

/// <summary>One period of leadership.</summary>
public sealed class Leadership
{
    private readonly LockHandle _handle;
    private readonly CancellationTokenSource _lost;

    /// <summary>Creates a leadership for a test of your own code. It takes part in no election, and sends no request.</summary>
    /// <param name="path">The znode of the leadership.</param>
    /// <param name="fencingToken">The fencing token.</param>
    /// <param name="lostToken">Simulates the loss of the leadership.</param>
    public Leadership(string path, long fencingToken = 1, CancellationToken lostToken = default)
        : this(new LockHandle(path, fencingToken, lostToken), CancellationToken.None)
    {
    }

    internal Leadership(LockHandle handle, CancellationToken resigned)
    {
        _handle = handle;
        _lost = CancellationTokenSource.CreateLinkedTokenSource(handle.LostToken, resigned);
    }

    /// <summary>The session to which the leadership is bound.</summary>
    internal ClientSession Session => _handle.Session;

    /// <summary>A number that grows with each leader. Store it with the data that the leader writes, and reject writes with a lower
    /// one.</summary>
    public long FencingToken => _handle.FencingToken;

    /// <summary>The znode of this leadership. Another process can pass it to <see cref="Transaction.CheckHeld(string, long)"/>
    /// for writes that must fail after the leadership is lost.</summary>
    public string Path => _handle.Path;

    /// <summary>Cancelled when the leadership is lost or released.</summary>
    public CancellationToken LostToken => _lost.Token;

    /// <summary>Whether the leadership is guaranteed to be held now.</summary>
    public bool IsHeld => !_lost.IsCancellationRequested && _handle.IsHeld;
}
