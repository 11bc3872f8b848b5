using System.Diagnostics;
using Coordination.Client.Diagnostics;
using Coordination.Client.Errors;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The one cache behind <see cref="ZnodeCache"/>, the recipes that follow znodes, and live configuration. It chooses the
/// best source for each connection, and starts it again after each failure.</summary>
internal sealed class CacheFollower : IAsyncDisposable
{
    private readonly ICoordinationClient _client;
    private readonly CacheScope _scope;
    private readonly CacheOptions _options;
    private readonly CacheState _state;
    private readonly CacheLog _log;
    private readonly HandlerQueue? _handlers;
    private readonly CancellationTokenSource _closing = new();
    private ZnodeSource? _znodeSource;
    private Task _calling = Task.CompletedTask;
    private bool _hasPublished;
    private string? _reported;

    internal CacheFollower(ICoordinationClient client, string path, CacheScope scope, CacheOptions options)
    {
        ArgumentNullException.ThrowIfNull(client);
        if (!Enum.IsDefined(scope))
            throw new ArgumentOutOfRangeException(nameof(scope), scope, "the scope is unknown");
        Path = ChrootPath.ToServer(string.Empty, path);
        (_client, _scope, _options) = (client, scope, options);
        _state = new CacheState(OnPublished);
        _log = new CacheLog(client);
        _handlers = options.Calls is { } calls ? new HandlerQueue(RecipeLog.Of(client), calls) : null;
    }

    internal string Path { get; }

    internal CacheSnapshot Snapshot => _state.Snapshot;

    internal bool IsStale =>
        IsBehind || _client.State != SessionState.Connected || (_options.NeedsRoot && Snapshot.Unreadable.Contains(Path));

    /// <summary>Completes when the cache or its client is disposed, or the client can never connect again.</summary>
    internal Task Ended { get; private set; } = Task.CompletedTask;

    // The first load after a move only delays changes, as a slow connection does. The epoch is read first, because the end of that
    // load changes both.
    private bool IsBehind =>
        _state.CurrentIn is var epoch && _state.IsStale && (_client as CoordinationClient)?.IsBeforeMove(epoch) != true;

    /// <summary>Waits for the first snapshot, and for <see cref="HandlerQueue.Started"/>. A failure disposes the cache.</summary>
    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (!_options.WaitsForServer)
                await RequireServerAsync(cancellationToken).ConfigureAwait(false);
            var loaded = _state.NextRoundAsync();
            Ended = Task.Run(FollowAsync, CancellationToken.None);
            await loaded.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (_handlers is null)
                return;
            _calling = Task.Run(() => _handlers.RunAsync(_closing.Token), CancellationToken.None);
            await _handlers.Started.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    internal Task<CacheSnapshot> WaitForOwnWritesAsync(CancellationToken cancellationToken) =>
        _state.NextRoundAsync().WaitAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await Ended.ConfigureAwait(false);
        await _calling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // The sources wait for a server without a limit, and a request does not.
    private async Task RequireServerAsync(CancellationToken cancellationToken)
    {
        if (_client.State is SessionState.Connected or SessionState.ConnectedReadOnly)
            return;
        try
        {
            await _client.ExistsAsync(Path, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is AccessDeniedException or SessionExpiredException)
        {
            // A server has answered.
        }
    }

    private async Task FollowAsync()
    {
        // The cache outlives the trace of its start.
        Activity.Current = null;
        BackgroundRequests.Begin();
        try
        {
            await RepeatAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            bool isDisposed = _closing.IsCancellationRequested;
            if (_hasPublished && !isDisposed && failure is not ObjectDisposedException)
                Report($"{failure.Message}. The last known values remain until the application restarts");
            _state.End(isDisposed ? new ObjectDisposedException(nameof(ZnodeCache)) : failure);
        }
        _znodeSource?.Dispose();
    }

    private async Task RepeatAsync()
    {
        for (int failures = 1; ; failures++)
        {
            long rounds = _state.Rounds;
            var failure = await TryFollowAsync().ConfigureAwait(false);
            _state.MarkStale();
            if (_state.Rounds != rounds)
                (failures, _reported) = (1, null);
            // The client itself reports lost connections and sessions.
            if (failure is not null && (!Retry.IsTransient(failure) || Retry.IsRejection(failure)))
                Report($"{failure.Message}; retrying");
            await Retry.DelayAsync(_client, failures, _closing.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Runs one source until it must start again.</summary>
    /// <returns>The error that has ended it; null for a lost connection, a new credential or an ended stream.</returns>
    private async Task<CoordinationException?> TryFollowAsync()
    {
        var epoch = (_client as CoordinationClient)?.CacheEpoch ?? CancellationToken.None;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(epoch, _closing.Token);
        _state.Begin(epoch);
        try
        {
            await RunSourceAsync(either.Token).ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException) when (epoch.IsCancellationRequested)
        {
            return null;
        }
        catch (CoordinationException failure) when (
            Retry.IsTransient(failure) || (_hasPublished && failure is not AuthenticationFailedException))
        {
            return failure;
        }
    }

    private async Task RunSourceAsync(CancellationToken cancellationToken)
    {
        // A read-only server has no streams.
        if (_client is CoordinationClient own && !await own.IsServerReadOnlyAsync(cancellationToken).ConfigureAwait(false)
            && await own.HasAsync(Extension.WatchFrom, cancellationToken).ConfigureAwait(false))
        {
            if (_scope == CacheScope.Node)
                await (_znodeSource ??= new ZnodeSource(own, Path, _state)).FollowAsync(cancellationToken).ConfigureAwait(false);
            else if (await new StreamSource(own, Path, _scope, _state).TryFollowAsync(cancellationToken).ConfigureAwait(false))
                return;
        }
        await new WatchSource(_client, Path, _scope, _state, _options).FollowAsync(cancellationToken).ConfigureAwait(false);
    }

    private void OnPublished(CacheUpdate update)
    {
        if (!_hasPublished && _options.NeedsRoot && update.Unreadable.Contains(Path))
            throw ServerError.ToException(ErrorCode.NoAuth, "getData", Path);
        if (_options.Report is null)
            _log.Unreadable(update);
        _options.Published?.Invoke(update, _log);
        _hasPublished = true;
        _handlers?.Add(update);
    }

    private void Report(string reason)
    {
        if (reason == _reported)
            return;
        _reported = reason;
        if (_options.Report is { } report)
            report(reason);
        else
            _log.NotUpdated(Path, reason);
    }
}
