using Coordination.Client.Diagnostics;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Cancels the token of an attempt when its session ends, its lease is lost, or its claim or its element is
/// deleted.</summary>
/// <remarks>The watches are set only after a delay, so that a short attempt sends no request for them.</remarks>
internal sealed class ClaimWatch : IDisposable
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(1);

    private readonly ICoordinationClient _client;
    private readonly QueueClaim _claim;
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenRegistration _leaseLost;
    private readonly ITimer _timer;
    private volatile bool _isPaused;
    private volatile bool _hasWatches;

    internal ClaimWatch(ICoordinationClient client, QueueClaim claim, LockHandle? lease)
    {
        _client = client;
        _claim = claim;
        claim.Session.Tokens.Link(_lost);
        _leaseLost = lease?.LostToken.Register(_lost.Cancel) ?? default;
        _timer = client.TimeProvider.CreateTimer(_ => Check(), null, s_delay, Timeout.InfiniteTimeSpan);
    }

    internal CancellationToken LostToken => _lost.Token;

    /// <summary>Called before the holder deletes the claim itself, which is no loss.</summary>
    internal void Pause() => _isPaused = true;

    /// <summary>Called if the holder has failed to delete the claim.</summary>
    internal void Resume()
    {
        _isPaused = false;
        _timer.Change(s_delay, Timeout.InfiniteTimeSpan);
    }

    public void Dispose()
    {
        Pause();
        _timer.Dispose();
        _leaseLost.Unregister();
        _claim.Session.Tokens.Unlink(_lost);
        Forget();
    }

    private void Check() => _ = CheckAsync();

    private void OnEvent(WatchEvent watchEvent)
    {
        if (watchEvent.Type != WatchEventType.None)
            Check();
    }

    private async Task CheckAsync()
    {
        BackgroundRequests.Begin();
        try
        {
            await Attempts.PersistAsync(_client, ReadAsync, _claim.Session.Ended).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The end of the session cancels the token, too.
        }
        catch (CoordinationException exception)
        {
            RecipeLog.Of(_client).NotWatched(_claim.Path, exception.Message);
        }
    }

    // Both paths can be in use again, by the next claim or by an element of a new queue. So the czxids decide.
    private async Task ReadAsync()
    {
        if (_isPaused)
            return;
        _hasWatches = true;
        var claim = await _client.ExistsAsync(_claim.Path, OnEvent).ConfigureAwait(false);
        var element = await _client.ExistsAsync(_claim.ElementPath, OnEvent).ConfigureAwait(false);
        if (_isPaused)
            Forget();
        else if (claim?.Czxid != _claim.FencingToken || element?.Czxid != _claim.ElementCzxid)
            _ = _lost.CancelAsync();
    }

    private void Forget()
    {
        if (!_hasWatches)
            return;
        _client.Forget(_claim.Path, OnEvent);
        _client.Forget(_claim.ElementPath, OnEvent);
    }
}
