using System.Globalization;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>A connection that receives notices. One caller waits at a time.</summary>
/// <remarks>Npgsql ends a wait at its timeout by throwing several exceptions, which is expensive for an idle silo. So one wait
/// without a timeout stays pending until a notice arrives.</remarks>
internal sealed class PostgresListener : IAsyncDisposable
{
    private readonly CancellationTokenSource _closing = new();
    private NpgsqlConnection _connection = null!;
    private Task? _pending;
    // Npgsql changes it only during a command or a wait, so it is read only when no wait is pending.
    private long _noticedZxid;

    private PostgresListener()
    {
    }

    /// <param name="listen">Opens a connection with a handler of its notifications, and runs LISTEN.</param>
    public static async Task<PostgresListener> OpenAsync(Func<NotificationEventHandler, Task<NpgsqlConnection>> listen)
    {
        var listener = new PostgresListener();
        listener._connection = await listen(listener.OnNotification);
        return listener;
    }

    /// <returns>The highest zxid in the notices; 0 if there were none.</returns>
    public async Task<long> WaitAsync(TimeSpan longest, CancellationToken cancellationToken)
    {
        var pending = _pending ??= _connection.WaitAsync(_closing.Token);
        await pending.WaitAsync(longest, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!pending.IsCompleted)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return 0;
        }
        _pending = null;
        await pending;
        return Interlocked.Exchange(ref _noticedZxid, 0);
    }

    public async ValueTask DisposeAsync()
    {
        // Npgsql cannot close a connection that waits.
        await _closing.CancelAsync();
        if (_pending is { } pending)
            await pending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _closing.Dispose();
        try
        {
            await _connection.DisposeAsync();
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            // The connection was already broken.
        }
    }

    private void OnNotification(object sender, NpgsqlNotificationEventArgs notice)
    {
        if (long.TryParse(notice.Payload, NumberStyles.None, CultureInfo.InvariantCulture, out long zxid))
            _noticedZxid = Math.Max(_noticedZxid, zxid);
    }
}
