namespace Coordination.Client.Recipes;

/// <summary>Several locks that are acquired together.</summary>
/// <remarks>The locks are acquired in the order of their paths, which prevents deadlocks.</remarks>
public sealed class DistributedMultiLock
{
    private readonly ICoordinationClient _client;
    private readonly string[] _paths;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="paths">The paths of the locks. Duplicates are ignored.</param>
    /// <exception cref="ArgumentOutOfRangeException">There is no path.</exception>
    public DistributedMultiLock(ICoordinationClient client, IEnumerable<string> paths)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(paths);
        _client = client;
        _paths =
        [
            .. paths.Select(path => ChrootPath.ToServer(string.Empty, path))
                .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
        ];
        ArgumentOutOfRangeException.ThrowIfZero(_paths.Length, nameof(paths));
    }

    /// <summary>The <see cref="DistributedLock.LockDelay"/> of each lock.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The delay is negative or longer than an hour.</exception>
    public TimeSpan LockDelay { get; init => field = LockDelayMarker.Check(value); }

    /// <summary>Acquires all locks. Waits as long as necessary. If one is lost before the last is acquired, the
    /// <see cref="MultiLockHandle.LostToken"/> of the result is cancelled.</summary>
    /// <param name="cancellationToken">Cancels the wait, and releases the locks that were acquired.</param>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public async Task<MultiLockHandle> AcquireAsync(CancellationToken cancellationToken = default) =>
        (await AttemptAsync(mayWait: true, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Acquires all locks within a timeout; see <see cref="DistributedLock.TryAcquireAsync"/>.</summary>
    /// <returns>The locks; null if not all were acquired in time.</returns>
    public Task<MultiLockHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        TimedAcquisition.TryAsync(AttemptAsync, _paths[0], _client, timeout, cancellationToken);

    private async Task<MultiLockHandle?> AttemptAsync(bool mayWait, CancellationToken cancellationToken)
    {
        var handles = new List<LockHandle>(_paths.Length);
        try
        {
            foreach (string path in _paths)
            {
                var member = new DistributedLock(_client, path) { LockDelay = LockDelay };
                if (await member.AttemptAsync(mayWait, cancellationToken).ConfigureAwait(false) is not { } handle)
                {
                    await ReleaseAsync(handles).ConfigureAwait(false);
                    return null;
                }
                handles.Add(handle);
            }
            return new MultiLockHandle(handles);
        }
        catch
        {
            await ReleaseAsync(handles).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Starts all releases in reverse order, so that a failing one holds back no other.</summary>
    internal static Task ReleaseAsync(IEnumerable<LockHandle> handles) =>
        Task.WhenAll(handles.Reverse().Select(static handle => handle.DisposeAsync().AsTask()));
}

/// <summary>Several held locks. Disposing the handle releases them.</summary>
public sealed class MultiLockHandle : IAsyncDisposable
{
    private readonly CancellationTokenSource _lost;

    internal MultiLockHandle(IReadOnlyList<LockHandle> handles)
    {
        Handles = handles;
        _lost = CancellationTokenSource.CreateLinkedTokenSource([.. handles.Select(static handle => handle.LostToken)]);
    }

    /// <summary>The locks, in the order of their paths.</summary>
    public IReadOnlyList<LockHandle> Handles { get; }

    /// <summary>Cancelled when one of the locks is lost.</summary>
    public CancellationToken LostToken => _lost.Token;

    /// <summary>Whether all locks are guaranteed to be held now.</summary>
    public bool IsHeld => Handles.All(static handle => handle.IsHeld);

    /// <summary>Releases the locks in reverse order.</summary>
    public ValueTask DisposeAsync() => new(DistributedMultiLock.ReleaseAsync(Handles));
}
