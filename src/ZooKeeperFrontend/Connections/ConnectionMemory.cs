using Coordination.Engine.Watches;
using Coordination.Server.Memory;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Reports what a connection holds to the <see cref="MemoryBudget"/>, and waits for room for what is large.</summary>
/// <remarks>Any thread can call <see cref="Update"/>. Only the task that reads the requests calls the other methods.</remarks>
internal sealed class ConnectionMemory : IMemoryHolder
{
    /// <summary>The transport holds this much input in any case. A longer request needs a reservation.</summary>
    public const int MaxUnreservedInput = 64 * 1024;

    private const int ProgressBytes = 32 * 1024;

    private readonly MemoryBudget _budget;
    private readonly Outbox _outbox;
    private readonly Watcher _watcher;
    private readonly Action<DisconnectCause, long> _disconnect;
    private long _inputBytes;
    // The input when the client has last made progress with a large request; null while none is being received.
    private long? _inputAtProgress;
    private bool _isReserved;

    public ConnectionMemory(
        MemoryBudget budget, string principal, Outbox outbox, Watcher watcher, Action<DisconnectCause, long> disconnect)
    {
        _budget = budget;
        _outbox = outbox;
        _watcher = watcher;
        _disconnect = disconnect;
        Account = new MemoryAccount(budget, principal, this, MemoryAccount.ConnectionOverhead);
        outbox.Account = Account;
    }

    public MemoryAccount Account { get; }

    /// <summary>Whether the connection waits for the rest of a large request.</summary>
    public bool IsReceiving => _inputAtProgress is not null;

    /// <summary>The references to updates that wait outside the outbox. Guarded by the outbox's gate.</summary>
    public long BufferedUpdates { get; set; }

    /// <summary>The update watches. Guarded by the outbox's gate.</summary>
    public long UpdateWatchBytes { get; set; }

    /// <summary>The number of update watches. Guarded by the outbox's gate.</summary>
    public int UpdateWatchCount { get; set; }

    /// <summary>The buffers of a backup or a search that the client reads chunk by chunk.</summary>
    public long TransferBytes { get; set; }

    /// <summary>The results of a read that takes several time slices.</summary>
    public long ReadBytes { get; set; }

    /// <summary>The caller holds no lock.</summary>
    public void Update() => Account.Update(
        _watcher.WatchedBytes + UpdateWatchBytes + BufferedUpdates + TransferBytes, _outbox.HeldBytes + _inputBytes + ReadBytes);

    /// <summary>Counts the input that has arrived and is not handled. The caller holds no lock.</summary>
    /// <param name="bytes">Its length.</param>
    /// <param name="hasHandled">Whether a request was handled, for which the room was reserved.</param>
    public void HoldInput(long bytes, bool hasHandled)
    {
        _inputBytes = bytes;
        Update();
        if (!hasHandled || !_isReserved)
            return;
        _isReserved = false;
        _budget.Release(Account);
    }

    /// <summary>Notes whether the connection now waits for the rest of a large request.</summary>
    public void SetReceiving(bool isReceiving)
    {
        if (!isReceiving)
        {
            _inputAtProgress = null;
            Account.Receiving.End();
        }
        else if (_inputAtProgress is not { } before || _inputBytes - before >= ProgressBytes)
        {
            _inputAtProgress = _inputBytes;
            Account.Receiving.Begin();
        }
    }

    /// <summary>Reserves room for the next request or for its response, if that is possible without waiting.</summary>
    public bool TryReserve(int bytes)
    {
        _isReserved = _isReserved || _budget.TryReserve(Account, bytes);
        return _isReserved;
    }

    /// <summary>Waits until <see cref="TryReserve"/> succeeds.</summary>
    /// <param name="bytes">The room.</param>
    /// <param name="maxDelay">The time after which the client needs a response.</param>
    /// <param name="keepsWaiting">Called whenever that time has passed. Returns false to end the wait without room.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task ReserveAsync(int bytes, TimeSpan maxDelay, Func<bool> keepsWaiting, CancellationToken cancellationToken)
    {
        var reservation = _budget.Reserve(Account, bytes);
        do
        {
            await reservation.Task.WaitAsync(maxDelay, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _budget.Expedite(reservation);
        }
        while (!reservation.Task.IsCompleted && !cancellationToken.IsCancellationRequested && keepsWaiting());
        _isReserved = reservation.Task.IsCompleted;
        if (!_isReserved)
            _budget.Release(Account, reservation);
        cancellationToken.ThrowIfCancellationRequested();
    }

    long IMemoryHolder.MeasureBacklog() => _outbox.MeasureBacklog();

    void IMemoryHolder.Disconnect(DisconnectCause cause, long bytes) => _disconnect(cause, bytes);
}
