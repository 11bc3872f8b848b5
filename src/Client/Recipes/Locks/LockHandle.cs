using Coordination.Client.Diagnostics;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>A held lock or lease. Disposing the handle releases it.</summary>
public sealed class LockHandle : IAsyncDisposable
{
    // Both are null in a handle that a test has constructed.
    private readonly ICoordinationClient? _client;
    private readonly ContenderNode? _node;
    private readonly CancellationTokenSource _lost;
    private readonly Action<WatchEvent> _watcher;
    private int _holdCount = 1;

    /// <summary>Creates a handle for a test of your own code. It holds no lock, and sends no request.</summary>
    /// <param name="path">The path of the holder's znode.</param>
    /// <param name="fencingToken">The fencing token.</param>
    /// <param name="lostToken">Simulates the loss of the lock.</param>
    public LockHandle(string path, long fencingToken = 1, CancellationToken lostToken = default)
    {
        Path = ChrootPath.ToServer(string.Empty, path);
        FencingToken = fencingToken;
        _lost = CancellationTokenSource.CreateLinkedTokenSource(lostToken);
        _watcher = OnWatchEvent;
    }

    internal LockHandle(ICoordinationClient client, ContenderNode node)
    {
        _client = client;
        _node = node;
        Path = node.Path;
        FencingToken = node.Stat.Czxid;
        _lost = new();
        node.Session.Tokens.Link(_lost);
        _watcher = OnWatchEvent;
        _ = WatchAsync();
    }

    /// <summary>A number that grows with each holder: the zxid that created the lock's znode. Store it with the protected data, and
    /// reject writes with a lower one. That does not suit a semaphore or a read lock, whose valid holders have different tokens.
    /// </summary>
    /// <remarks>A process that was suspended may continue for a moment after it has lost the lock. Only a check by the storage
    /// prevents its writes.</remarks>
    public long FencingToken { get; }

    /// <summary>The path of the holder's znode. Pass it to <see cref="Transaction.CheckHeld(string, long)"/> for writes that must
    /// fail after the lock is lost.</summary>
    public string Path { get; }

    /// <summary>Cancelled when the lock is lost: when the session has ended or may have ended, or when the znode was deleted. Not
    /// cancelled when the lock is released.</summary>
    public CancellationToken LostToken => _lost.Token;

    /// <summary>Whether the lock is guaranteed to be held now.</summary>
    public bool IsHeld => Volatile.Read(ref _holdCount) > 0 && !_lost.IsCancellationRequested && _node?.Session.IsAlive != false;

    /// <summary>The session to which the lock is bound.</summary>
    internal ClientSession Session => _node!.Session;

    /// <summary>Adds a hold for another part of the program. The lock is released when the handle has been disposed once for each
    /// hold.</summary>
    /// <remarks>Reentrancy is explicit: it does not depend on the thread or the async context.</remarks>
    /// <exception cref="ObjectDisposedException">The lock was released.</exception>
    public LockHandle Reenter()
    {
        while (true)
        {
            int holdCount = Volatile.Read(ref _holdCount);
            ObjectDisposedException.ThrowIf(holdCount == 0, this);
            if (Interlocked.CompareExchange(ref _holdCount, holdCount + 1, holdCount) == holdCount)
                return this;
        }
    }

    /// <summary>Removes one hold, and releases the lock with the last one.</summary>
    /// <remarks>While servers reject the release, the call returns after the session's timeout, and the client continues to
    /// retry.</remarks>
    /// <exception cref="CoordinationException">A permanent error. The lock stays held until the session ends.</exception>
    public async ValueTask DisposeAsync()
    {
        while (true)
        {
            int holdCount = Volatile.Read(ref _holdCount);
            if (holdCount == 0)
                return;
            if (Interlocked.CompareExchange(ref _holdCount, holdCount - 1, holdCount) != holdCount)
                continue;
            if (holdCount > 1)
                return;
            break;
        }
        if (_node is null)
            return;
        try
        {
            await _node.LeaveAsync().ConfigureAwait(false);
        }
        finally
        {
            _client!.Forget(Path, _watcher);
            // A long session would otherwise keep an object for each lock that it has ever held.
            _node.Session.Tokens.Unlink(_lost);
        }
    }

    /// <inheritdoc cref="ContenderNode.MarkDeleted"/>
    internal void MarkDeleted() => _node?.MarkDeleted();

    // Runs after the acquisition, which does not wait for it.
    private async Task WatchAsync()
    {
        BackgroundRequests.Begin();
        try
        {
            await Attempts.PersistAsync(_client!, SetWatchAsync, Session.Ended).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The end of the session cancels the token, too.
        }
        catch (CoordinationException exception)
        {
            RecipeLog.Of(_client!).NotWatched(Path, exception.Message);
        }
    }

    private async Task SetWatchAsync()
    {
        if (Volatile.Read(ref _holdCount) > 0 && await _client!.ExistsAsync(Path, _watcher).ConfigureAwait(false) is null)
            MarkLost();
        if (Volatile.Read(ref _holdCount) == 0)
            _client!.Forget(Path, _watcher);
    }

    private void OnWatchEvent(WatchEvent watchEvent)
    {
        if (watchEvent.Type == WatchEventType.NodeDeleted)
            MarkLost();
        else if (watchEvent.Type != WatchEventType.None)
            _ = WatchAsync();
    }

    private void MarkLost()
    {
        if (Volatile.Read(ref _holdCount) > 0)
            _ = _lost.CancelAsync();
    }
}
