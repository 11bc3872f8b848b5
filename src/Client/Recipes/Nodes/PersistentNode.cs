using Coordination.Client.Diagnostics;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Keeps a znode in existence until it is disposed. An ephemeral znode is created again in each session, and a deleted one
/// is restored.</summary>
/// <remarks>Corresponds to Curator's <c>PersistentNode</c>. If another session owns an ephemeral znode with this path, the object
/// waits for its deletion, and logs a warning if that session outlasts the timeout. If several objects of one client have the path,
/// the newest sets the data, and the last to be disposed deletes the znode. A znode with a time to live is refreshed after a third
/// of it.</remarks>
public sealed class PersistentNode : IAsyncDisposable
{
    private readonly ICoordinationClient _client;
    private readonly CreateOptions _options;
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _created = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private TaskCompletionSource _dataChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ReadOnlyMemory<byte> _data;
    private readonly NodeKeepers _keepers;
    private readonly Task _running;

    // Whether this object has created or adopted the znode, or has sent a create without a response.
    private volatile bool _mayOwn;

    // The other session that was last seen to own the znode, and when it was first seen; null once it is reported.
    private (long Id, long? SeenAt) _otherOwner;

    /// <summary>Starts to create the znode in the background.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The path. Missing parents are created as containers.</param>
    /// <param name="data">The data.</param>
    /// <param name="options">The mode and the ACL; an ephemeral znode by default. Sequential modes are not supported.</param>
    public PersistentNode(ICoordinationClient client, string path, ReadOnlyMemory<byte> data, CreateOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        Path = ChrootPath.ToServer(string.Empty, path);
        _data = data;
        _options = options ?? CreateOptions.Ephemeral;
        _options.Validate();
        if (_options.Mode is CreateMode.EphemeralSequential or CreateMode.PersistentSequential
            or CreateMode.PersistentSequentialWithTimeToLive)
            throw new ArgumentException("a persistent node cannot be sequential", nameof(options));
        _keepers = NodeKeepers.Of(client);
        _keepers.Add(this);
        _running = Task.Run(KeepAsync);
    }

    /// <summary>The path of the znode.</summary>
    public string Path { get; }

    private bool IsNewest => _keepers.Newest(Path) == this;

    /// <summary>Waits until the znode was created for the first time.</summary>
    public Task CreatedAsync(CancellationToken cancellationToken = default) => _created.Task.WaitAsync(cancellationToken);

    /// <summary>Changes the data in the background.</summary>
    public void SetData(ReadOnlyMemory<byte> data)
    {
        lock (_gate)
            _data = data;
        Wake();
    }

    /// <summary>Deletes the znode, unless another session or another object owns it. The client logs a permanent error.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_keepers.Remove(this))
            return;
        if (_keepers.Newest(Path) is { } next)
        {
            if (_mayOwn)
                next._mayOwn = true;
            next.Wake();
            return;
        }
        var session = _client.Session;
        bool isEphemeral = _options.Mode == CreateMode.Ephemeral;
        if (!_mayOwn || (isEphemeral && session is null))
            return;
        long? czxid = null;
        // A znode that is not ephemeral outlives the session, and so must its deletion.
        await EphemeralNode.ReleaseAsync(
            _client, Path, DeleteAsync, session?.Timeout ?? SchedulingRules.MaxStopTime, isEphemeral ? session!.Ended : default)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // After an attempt without a response, the path may belong to another session or object.
        async Task DeleteAsync(CancellationToken cancellationToken)
        {
            await _client.SyncAsync(Path, cancellationToken).ConfigureAwait(false);
            if (await _client.ExistsAsync(Path, cancellationToken).ConfigureAwait(false) is not { NumChildren: 0 } stat
                || (czxid ??= stat.Czxid) != stat.Czxid || _keepers.Newest(Path) is not null)
            {
                return;
            }
            if (stat.EphemeralOwner == 0)
                await _client.DeleteAsync(Path, cancellationToken: cancellationToken).ConfigureAwait(false);
            else if (stat.EphemeralOwner == session?.Id)
                await _client.BeginTransaction().In(session).Delete(Path).CommitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private void Wake()
    {
        lock (_gate)
        {
            _dataChanged.TrySetResult();
            _dataChanged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private async Task KeepAsync()
    {
        BackgroundRequests.Begin();
        int failures = 0, conflicts = 0;
        bool isParentMissing = false, isReported = false;
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                await Retry.DelayAsync(_client, failures++, _closing.Token).ConfigureAwait(false);
                if (isParentMissing)
                    await EnsureParentAsync().ConfigureAwait(false);
                isParentMissing = false;
                await CreateOrWatchAsync().ConfigureAwait(false);
                (failures, conflicts, isReported) = (0, 0, false);
            }
            catch (NoNodeException) when (conflicts++ < Retry.MaxMissing)
            {
                isParentMissing = true;
            }
            catch (NodeExistsException) when (conflicts++ < Retry.MaxContradictions)
            {
                // Another client has created the znode. The next attempt checks who owns it.
            }
            catch (Exception exception) when (
                exception is ObjectDisposedException or OperationCanceledException or AuthenticationFailedException)
            {
                _created.TrySetException(exception);
                return;
            }
            catch (CoordinationException exception)
            {
                isParentMissing |= exception is NoNodeException;
                if (isReported || (Retry.IsTransient(exception) && !(Retry.IsRejection(exception) && failures > Retry.MaxFailures)))
                    continue;
                // The object continues, but callers that wait for the creation receive the error.
                isReported = true;
                _created.TrySetException(exception);
                RecipeLog.Of(_client).NotUpdated(Path, exception.Message);
            }
        }
        _created.TrySetCanceled();
    }

    private async Task CreateOrWatchAsync()
    {
        var session = await _client.ConnectedAsync(_closing.Token).ConfigureAwait(false);
        ReadOnlyMemory<byte> data;
        Task dataChanged;
        lock (_gate)
            (data, dataChanged) = (_data, _dataChanged.Task);
        var change = new OneShotWatch();
        var stat = await _client.ExistsAsync(Path, change.Notify, _closing.Token).ConfigureAwait(false);
        try
        {
            bool isOurs = stat is { } there && (there.EphemeralOwner == 0 || there.EphemeralOwner == session.Id);
            if (stat is null)
            {
                await CreateAsync(data).ConfigureAwait(false);
                _created.TrySetResult();
                return;
            }
            if (isOurs)
            {
                if (IsNewest)
                    await UpdateDataAsync(data).ConfigureAwait(false);
                _mayOwn = true;
                _created.TrySetResult();
            }
            var longest = isOurs
                ? _options.TimeToLive / 3 ?? Timeout.InfiniteTimeSpan
                : ReportOtherOwner(stat.Value.EphemeralOwner, session);
            await WaitAsync(change, dataChanged, longest).ConfigureAwait(false);
        }
        finally
        {
            _client.Forget(Path, change.Notify);
        }
    }

    private async Task CreateAsync(ReadOnlyMemory<byte> data)
    {
        bool isRejected = false;
        try
        {
            await RecipeCreate.CreateAsync(_client, Path, data, _options, _closing.Token).ConfigureAwait(false);
        }
        catch (CoordinationException exception)
        {
            isRejected = !Retry.MayBeApplied(exception);
            throw;
        }
        finally
        {
            if (!isRejected)
                _mayOwn = true;
        }
    }

    private async Task UpdateDataAsync(ReadOnlyMemory<byte> data)
    {
        var znode = await _client.GetDataAsync(Path, _closing.Token).ConfigureAwait(false);
        // The data can be that of an object that was constructed during the read.
        if (!IsNewest)
            return;
        bool isDue = _options.TimeToLive is { } timeToLive
            && _client.TimeProvider.GetUtcNow().ToUnixTimeMilliseconds() - znode.Stat.Mtime >= timeToLive.TotalMilliseconds / 4;
        if (isDue || !znode.Data.Span.SequenceEqual(data.Span))
            await _client.SetDataAsync(Path, data, cancellationToken: _closing.Token).ConfigureAwait(false);
    }

    /// <summary>Warns of an owner that lives longer than the session of a dead predecessor would.</summary>
    /// <returns>The time after which the owner must be checked again.</returns>
    private TimeSpan ReportOtherOwner(long owner, ClientSession session)
    {
        if (_otherOwner.Id != owner)
            _otherOwner = (owner, _client.TimeProvider.GetTimestamp());
        if (_otherOwner.SeenAt is not { } seenAt)
            return Timeout.InfiniteTimeSpan;
        // Servers expire a session a little after its timeout.
        var remaining = session.Timeout * 1.5 - _client.TimeProvider.GetElapsedTime(seenAt);
        if (remaining >= TimeSpan.FromMilliseconds(1))
            return remaining;
        _otherOwner = (owner, null);
        new SchedulingLog(RecipeLog.Of(_client).Logger).NodeHasOtherOwner(Path, owner);
        return Timeout.InfiniteTimeSpan;
    }

    private async Task WaitAsync(OneShotWatch change, Task dataChanged, TimeSpan longest)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token);
        await Task.WhenAny(
            change.WaitAsync(_client, Path, linked.Token).AsTask(), dataChanged, Task.Delay(longest, _client.TimeProvider, linked.Token))
            .ConfigureAwait(false);
        await linked.CancelAsync().ConfigureAwait(false);
    }

    private ValueTask EnsureParentAsync() =>
        RecipeCreate.EnsurePathAsync(_client, RecipeCreate.ParentOf(Path), CreateOptions.Container, _closing.Token);
}
