using System.Collections.Concurrent;
using System.Data;
using System.Data.Common;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>A fixed number of connections, for which callers wait in turn.</summary>
/// <remarks>One pool of Npgsql cannot do this. It closes its working connections when the server rejects a further one, and another
/// application can then take their places. It also reports a long wait like a server that does not respond.</remarks>
/// <param name="slots">Sources that keep one connection each.</param>
/// <param name="maxWait">How long a caller waits while all connections are in use.</param>
internal sealed class PostgresPool(IReadOnlyList<PostgresSource> slots, TimeSpan maxWait) : DbDataSource
{
    private static readonly TimeSpan _pauseAfterRejection = TimeSpan.FromSeconds(1);

    // The slot that was used last comes first, so that a second connection is opened only for concurrent callers.
    private readonly ConcurrentStack<PostgresSource> _free = new(slots.Reverse());
    private readonly SemaphoreSlim _turns = new(slots.Count);

    public override string ConnectionString => slots[0].ConnectionString;

    /// <inheritdoc cref="PostgresSource.Renew"/>
    public void Renew() => slots[0].Renew();

    /// <remarks>A login continues after its caller has given up, and a later caller gets the connection. Otherwise a login that
    /// takes longer than a heartbeat would never succeed.</remarks>
    public new async ValueTask<NpgsqlConnection> OpenConnectionAsync(CancellationToken cancellationToken = default)
    {
        for (int attempt = 1; ; attempt++)
        {
            var slot = await TakeAsync(cancellationToken);
            bool hasOtherSlot = attempt < slots.Count;
            try
            {
                return await LoginRace.WaitAsync(OpenAsync(slot, hasOtherSlot), cancellationToken);
            }
            catch (Exception failure) when (hasOtherSlot && PostgresFailures.IsRejection(failure))
            {
                // Another slot may have a connection.
            }
        }
    }

    /// <summary>Runs an idempotent operation over a connection of the pool. If the connection was broken, it retries once over a
    /// new one.</summary>
    /// <exception cref="LogUnavailableException">The operation failed. The message begins with
    /// <paramref name="failing"/>.</exception>
    public async ValueTask<T> RunAsync<T>(
        string failing, Func<NpgsqlConnection, ValueTask<T>> run, CancellationToken cancellationToken)
    {
        try
        {
            try
            {
                await using var connection = await OpenConnectionAsync(cancellationToken);
                return await run(connection);
            }
            catch (Exception failure) when (PostgresFailures.IsLost(failure))
            {
                // The other connections in the pool are probably broken too.
                Renew();
            }
            await using var fresh = await OpenConnectionAsync(cancellationToken);
            return await run(fresh);
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            throw PostgresFailures.Of(failure, failing);
        }
    }

    protected override DbConnection CreateDbConnection() => slots[0].CreateConnection();

    protected override async ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken = default) =>
        await OpenConnectionAsync(cancellationToken);

    private async ValueTask<PostgresSource> TakeAsync(CancellationToken cancellationToken)
    {
        if (!await _turns.WaitAsync(maxWait, cancellationToken))
            throw new NpgsqlException($"the silo's connections for this task have been in use for {maxWait.TotalSeconds:0} s");
        return _free.TryPop(out var slot) ? slot : throw new InvalidOperationException("a turn has no free slot");
    }

    private async ValueTask<NpgsqlConnection> OpenAsync(PostgresSource slot, bool hasOtherSlot)
    {
        try
        {
            var connection = await slot.OpenConnectionAsync(CancellationToken.None);
            // Npgsql reports this once, whether the connection breaks or is disposed.
            connection.StateChange += (_, change) =>
            {
                if (change.CurrentState == ConnectionState.Closed)
                    Return(slot);
            };
            return connection;
        }
        catch (Exception failure)
        {
            if (hasOtherSlot && PostgresFailures.IsRejection(failure))
                _ = ReturnLaterAsync(slot);
            else
                Return(slot);
            throw;
        }
    }

    private void Return(PostgresSource slot)
    {
        _free.Push(slot);
        _turns.Release();
    }

    private async Task ReturnLaterAsync(PostgresSource slot)
    {
        await Task.Delay(_pauseAfterRejection, CancellationToken.None);
        Return(slot);
    }
}
