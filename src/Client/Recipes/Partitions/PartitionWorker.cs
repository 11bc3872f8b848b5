namespace Coordination.Client.Recipes;

internal enum PartitionRole
{
    None,
    Standby,
    Owner,
}

/// <summary>The callbacks of a member.</summary>
internal sealed record PartitionWork(
    Func<OwnedPartition, CancellationToken, Task> Own, Func<StandbyPartition, CancellationToken, Task>? Standby);

/// <summary>Follows the role of a member for one partition. Its callbacks never run at the same time.</summary>
internal sealed class PartitionWorker(PartitionGroup group, int index, PartitionWork work)
{
    // Work that fails after this time is started again at once.
    private static readonly TimeSpan _healthyTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _hangingTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private CancellationTokenSource _changed = new();
    private PartitionRole _role;
    private bool _isRunning;
    private bool _wasAwaited;
    private (StandbyPartition Partition, CancellationTokenSource Stop, Task Run)? _standby;

    /// <summary>Completes when the role is <see cref="PartitionRole.None"/> and all callbacks have returned.</summary>
    internal Task Idle { get; private set; } = Task.CompletedTask;

    /// <summary>Returns <see cref="Idle"/>, or a completed task if the same callbacks were running at the previous call.</summary>
    internal Task WaitOnceAsync()
    {
        lock (_gate)
        {
            var waiting = _wasAwaited ? Task.CompletedTask : Idle;
            _wasAwaited = true;
            return waiting;
        }
    }

    internal void Assign(PartitionRole role)
    {
        lock (_gate)
        {
            if (role == _role)
                return;
            // The callbacks of the token are user code, so they run in the background. An owner's must not wait for the pool.
            if (_role == PartitionRole.Owner)
                WorkThreads.Cancel(_changed);
            else
                _ = _changed.CancelAsync();
            _role = role;
            _changed = new CancellationTokenSource();
            if (_isRunning)
                return;
            Idle = Task.Run(RunAsync);
            _isRunning = true;
            _wasAwaited = false;
        }
    }

    private async Task RunAsync()
    {
        while (true)
        {
            PartitionRole role;
            CancellationToken changed;
            lock (_gate)
            {
                (role, changed) = (_role, _changed.Token);
                _isRunning = role != PartitionRole.None || _standby is not null;
                if (!_isRunning)
                    return;
                if (role != PartitionRole.None)
                    _wasAwaited = false;
            }
            if (role == PartitionRole.None)
            {
                await StopStandbyAsync(isPromoted: false).ConfigureAwait(false);
                continue;
            }
            if (role == PartitionRole.Owner)
                await RepeatAsync(OwnAsync, changed).ConfigureAwait(false);
            else
                StartStandby();
            await WhenCancelledAsync(changed).ConfigureAwait(false);
        }
    }

    /// <summary>Acquires the partition's lock, which the previous owner releases only after its callback has returned.</summary>
    private async Task OwnAsync(CancellationToken changed)
    {
        while (true)
        {
            changed.ThrowIfCancellationRequested();
            var handle = await group.LockOf(index).AcquireAsync(changed).ConfigureAwait(false);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(changed);
            // One thread cancels the tokens of all locks of a session. User code must not run on it, and delay the others.
            using var lost = handle.LostToken.Register(() => WorkThreads.Cancel(either));
            try
            {
                await StopStandbyAsync(isPromoted: true).ConfigureAwait(false);
                // After a promotion, the callback must run even if it is cancelled at once: it takes over what the standby has
                // kept.
                var own = Task.Run(() => work.Own(new OwnedPartition(index, handle), either.Token), CancellationToken.None);
                await own.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await WaitForCallbackAsync(own).ConfigureAwait(false);
                await WhenCancelledAsync(either.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (!handle.IsHeld)
            {
                // Work that has lost its partition throws exceptions of many types.
                if (exception is not OperationCanceledException)
                    group.Log.PartitionFailed(group.Path, index, exception);
            }
            finally
            {
                if (!handle.IsHeld)
                    group.Log.PartitionLost(group.Path, index);
                await group.ReleaseAsync(handle.DisposeAsync().AsTask()).ConfigureAwait(false);
            }
        }
    }

    private void StartStandby()
    {
        if (_standby is not null || work.Standby is not { } standby)
            return;
        var (partition, stop) = (new StandbyPartition(index), new CancellationTokenSource());
        _standby = (partition, stop, Task.Run(() => RepeatAsync(token => standby(partition, token), stop.Token)));
    }

    private async Task StopStandbyAsync(bool isPromoted)
    {
        if (_standby is not var (partition, stop, run))
            return;
        partition.IsPromoted = isPromoted;
        await stop.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await WaitForCallbackAsync(run).ConfigureAwait(false);
        stop.Dispose();
        _standby = null;
    }

    private async Task WaitForCallbackAsync(Task cancelled)
    {
        await cancelled.WaitAsync(_hangingTime, group.Client.TimeProvider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!cancelled.IsCompleted)
            group.Log.PartitionHangs(group.Path, index, _hangingTime.TotalSeconds);
        await cancelled.ConfigureAwait(false);
    }

    /// <summary>Starts a callback again after each exception, until it returns or is cancelled.</summary>
    private async Task RepeatAsync(Func<CancellationToken, Task> run, CancellationToken cancellationToken)
    {
        var time = group.Client.TimeProvider;
        for (int failures = 1; !cancellationToken.IsCancellationRequested; failures++)
        {
            long started = time.GetTimestamp();
            try
            {
                await run(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (ObjectDisposedException) when (group.Client.State == SessionState.Closed)
            {
                return;
            }
            catch (Exception exception)
            {
                group.Log.PartitionFailed(group.Path, index, exception);
            }
            if (time.GetElapsedTime(started) > _healthyTime)
                failures = 1;
            await Retry.DelayAsync(group.Client, failures, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task WhenCancelledAsync(CancellationToken cancellationToken) =>
        await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
