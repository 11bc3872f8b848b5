using System.Globalization;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>The connection over which a silo waits for the commits of the log grain, and sends notices.</summary>
/// <remarks>One connection is enough for both: a silo sends notices while it appends itself, and waits for commits while it
/// forwards its writes. Neither may delay a heartbeat or a read of the log's end.</remarks>
/// <param name="source">Opens the connection, without a pool.</param>
/// <param name="confirmation">Confirms the rows that it finds.</param>
/// <param name="lockKey">The key of the cluster's advisory lock.</param>
internal sealed class CommitWaitConnection(PostgresSource source, StandbyConfirmation confirmation, long lockKey)
    : ICommitWait, IAsyncDisposable
{
    // The second statement has a snapshot of its own, so it sees the append that the first has waited for.
    private static readonly string _readText = OwnSession.WithProof(
        "SELECT position, last_zxid, checksum FROM log WHERE position <= $1 ORDER BY position DESC LIMIT 1");

    // Longer than the timeout of a statement.
    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _free = new(1);
    private readonly CancellationTokenSource _closing = new();
    private Session? _session;

    public bool IsFasterThanWriter => !confirmation.IsRequired;

    /// <summary>Connects in advance, so that the first notice needs no login.</summary>
    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    public Task OpenAsync(CancellationToken cancellationToken) =>
        RunAsync("cannot connect for notices", static (_, _) => Task.FromResult(true), cancellationToken);

    /// <exception cref="LogUnavailableException">The notice may be lost.</exception>
    public Task NotifyAsync(string channel, long zxid, CancellationToken cancellationToken) =>
        RunAsync("cannot send a notice", (session, token) => session.NotifyAsync(channel, zxid, token), cancellationToken);

    public async Task<LogTail> WaitForCommitAsync(long first, long through, CancellationToken cancellationToken)
    {
        var (row, facts) = await RunAsync(
            "cannot wait for a commit", (session, token) => session.WaitAsync(first, through, token), cancellationToken);
        // A commit also releases its lock if it is interrupted.
        if (facts.HasSynchronousStandby)
            await confirmation.RequireAsync(row, cancellationToken);
        return row;
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        // A statement ends with the cancellation. Later callers find that the connection is closing.
        if (await _free.WaitAsync(_maxWait))
            await CloseAsync();
    }

    private async Task<T> RunAsync<T>(
        string failing, Func<Session, CancellationToken, Task<T>> run, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token, cancellationToken);
        try
        {
            if (!await _free.WaitAsync(_maxWait, either.Token))
                throw new LogUnavailableException($"{failing}: the connection has been in use for {_maxWait.TotalSeconds:0} s");
            try
            {
                return await RunAloneAsync(failing, run, either.Token);
            }
            finally
            {
                _free.Release();
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new LogUnavailableException($"{failing}: the silo has closed its connections");
        }
    }

    private async Task<T> RunAloneAsync<T>(
        string failing, Func<Session, CancellationToken, Task<T>> run, CancellationToken cancellationToken)
    {
        try
        {
            // Another connection has found that the server does not respond. After a failover, that server has no new rows.
            if (_session is not null && _session.Generation != source.Generation)
                await CloseAsync();
            _session ??= await Session.OpenAsync(source, lockKey, cancellationToken);
            return await run(_session, cancellationToken);
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            throw PostgresFailures.Of(failure, failing);
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            await CloseAsync();
            throw PostgresFailures.Of(failure, failing);
        }
        catch (OperationCanceledException)
        {
            await CloseAsync();
            throw;
        }
    }

    private async Task CloseAsync()
    {
        var session = _session;
        _session = null;
        if (session is not null)
            await session.DisposeAsync();
    }

    private sealed class Session : IAsyncDisposable
    {
        private readonly NpgsqlConnection _connection;
        private readonly NpgsqlCommand _notify;
        private readonly NpgsqlBatch _wait;
        private readonly NpgsqlParameter<string> _channel = new() { TypedValue = "" };
        private readonly NpgsqlParameter<string> _zxid = new() { TypedValue = "" };
        private readonly NpgsqlParameter<long> _first = new();
        private readonly NpgsqlParameter<long> _through = new();

        private Session(NpgsqlConnection connection, long lockKey)
        {
            _connection = connection;
            _notify = new NpgsqlCommand("SELECT pg_notify($1, $2)", connection) { Parameters = { _channel, _zxid } };
            _wait = new NpgsqlBatch(connection);
            _wait.BatchCommands.Add(new NpgsqlBatchCommand(PositionLock.Await(lockKey, "$1")) { Parameters = { _first } });
            _wait.BatchCommands.Add(new NpgsqlBatchCommand(_readText) { Parameters = { _through } });
        }

        /// <inheritdoc cref="PostgresSource.Generation"/>
        public required int Generation { get; init; }

        public static async Task<Session> OpenAsync(PostgresSource source, long lockKey, CancellationToken cancellationToken)
        {
            int generation = source.Generation;
            var session = new Session(await source.OpenConnectionAsync(cancellationToken), lockKey) { Generation = generation };
            try
            {
                // The notified row is already durable, so the commit of the notice need not wait for the disk.
                await using var settings = new NpgsqlCommand("SET synchronous_commit = off", session._connection);
                await settings.ExecuteNonQueryAsync(cancellationToken);
                await session._notify.PrepareAsync(cancellationToken);
                return session;
            }
            catch
            {
                await session.DisposeAsync();
                throw;
            }
        }

        public Task<int> NotifyAsync(string channel, long zxid, CancellationToken cancellationToken)
        {
            _channel.TypedValue = channel;
            _zxid.TypedValue = zxid.ToString(CultureInfo.InvariantCulture);
            return _notify.ExecuteNonQueryAsync(cancellationToken);
        }

        public async Task<(LogTail Row, SessionFacts Facts)> WaitAsync(
            long first, long through, CancellationToken cancellationToken)
        {
            _first.TypedValue = first;
            _through.TypedValue = through;
            // Only the first call has a round trip for this. Unlike a notice, it needs the table of the log.
            await _wait.PrepareAsync(cancellationToken);
            await using var reader = await _wait.ExecuteReaderAsync(cancellationToken);
            await reader.NextResultAsync(cancellationToken);
            await reader.ReadAsync(cancellationToken);
            return (LogQueries.TailOf(reader) ?? default, OwnSession.Check(_connection, reader));
        }

        public async ValueTask DisposeAsync()
        {
            try
            {
                await _notify.DisposeAsync();
                await _wait.DisposeAsync();
                await _connection.DisposeAsync();
            }
            catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
            {
                // The connection was already broken.
            }
        }
    }
}
