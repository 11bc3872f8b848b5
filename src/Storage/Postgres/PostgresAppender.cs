using System.Diagnostics;

namespace Coordination.Storage.Postgres;

/// <summary>Appends rows, and reads the rows of other silos, over one connection. It replaces the connection after a
/// failure.</summary>
internal sealed class PostgresAppender(PostgresConnections connections, long lockKey, AppendLockLimits limits) : IDisposable
{
    // After so many appends, PostgreSQL has ended the session of a paused silo that had the lock.
    private const int AppendsAfterTimeout = 8;

    private readonly Lock _gate = new();
    private readonly long _probeKey = Random.Shared.NextInt64();
    private AppendConnection? _connection;
    private int _appendsIgnoringLock;

    // Whether the last append has an unknown outcome. The retry must ignore the lock: if another silo has it, the row may be
    // committed nevertheless.
    private bool _isOutcomeUnknown;

    /// <summary>Whether the server of the last read has a synchronous standby.</summary>
    public bool HasSynchronousStandby { get; private set; }

    /// <summary>Inserts all rows after their predecessor, or none. They are durable when this returns.</summary>
    /// <returns>False if nothing was inserted: the tail is another, the rows exist, or another silo has the append lock.</returns>
    /// <exception cref="LogUnavailableException">Nothing was inserted.</exception>
    /// <exception cref="LogOutcomeUnknownException">The rows may have been inserted.</exception>
    public bool TryInsert(IReadOnlyList<LogRow> rows, in LogTail expected)
    {
        lock (_gate)
        {
            bool checksLock = _appendsIgnoringLock == 0;
            _appendsIgnoringLock = Math.Max(0, _appendsIgnoringLock - 1);
            bool isFresh = _connection is null;
            var connection = Open();
            if (TryInsert(connection, rows, expected, checksLock, out bool isInserted) is not { } failure)
                return isInserted;
            // The connection may have been broken before the append. A retry over a new one is safe: it cannot insert the row
            // twice.
            if (isFresh || !PostgresFailures.IsLost(failure))
                throw Unknown(rows, failure);
            try
            {
                failure = TryInsert(Open(), rows, expected, checksLock: false, out isInserted);
            }
            catch (LogUnavailableException unavailable)
            {
                throw Unknown(rows, unavailable);
            }
            return failure is null ? isInserted : throw Unknown(rows, failure);
        }
    }

    /// <inheritdoc cref="AppendConnection.TryTakeLock"/>
    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    public bool TryTakeLock(in LogTail after, out LogRange? missed)
    {
        var present = HasSynchronousStandby ? limits.With(connections.Confirmation.Duration) : limits;
        var (isTaken, rows) = RunWithRetry(
            after, (connection, after) => (connection.TryTakeLock(after, present, out var missed), missed));
        missed = rows;
        if (!isTaken)
            _appendsIgnoringLock = AppendsAfterTimeout;
        return isTaken;
    }

    /// <inheritdoc cref="AppendConnection.Read"/>
    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    public LogRange? Read(in LogTail after) => RunWithRetry(after, static (connection, after) => connection.Read(after));

    /// <inheritdoc cref="ILog.ProbeCommitAsync"/>
    public void ProbeCommit()
    {
        lock (_gate)
        {
            try
            {
                Open().ProbeCommit(_probeKey);
            }
            catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
            {
                Close(failure);
                throw PostgresFailures.Of(failure, "cannot commit");
            }
        }
    }

    /// <inheritdoc cref="AppendConnection.ReleaseLock"/>
    public void ReleaseLock()
    {
        lock (_gate)
        {
            try
            {
                _connection?.ReleaseLock();
            }
            catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
            {
                Close(failure);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
            Close();
    }

    private static LogOutcomeUnknownException Unknown(IReadOnlyList<LogRow> rows, Exception failure) =>
        new($"the append of row {rows[0].Position} has an unknown outcome: {failure.Message}", failure);

    // Returns the failure if the outcome is unknown; otherwise null.
    private Exception? TryInsert(
        AppendConnection connection, IReadOnlyList<LogRow> rows, in LogTail expected, bool checksLock, out bool isInserted)
    {
        isInserted = false;
        try
        {
            long began = Stopwatch.GetTimestamp();
            isInserted = connection.Insert(rows, expected, checksLock && !_isOutcomeUnknown);
            if (isInserted)
                connections.Confirmation.NoteOwn(rows[^1].LastZxid, began);
            _isOutcomeUnknown = false;
            return null;
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            // After any failure: a server that has become a standby rejects all writes, and another is the primary.
            Close(failure);
            if (PostgresFailures.IsCertainlyNotDone(failure))
                throw PostgresFailures.Of(failure, $"cannot append row {rows[0].Position}");
            _isOutcomeUnknown = true;
            return failure;
        }
    }

    private T RunWithRetry<T>(LogTail after, Func<AppendConnection, LogTail, T> run)
    {
        lock (_gate)
        {
            bool isFresh = _connection is null;
            while (true)
            {
                try
                {
                    var connection = Open();
                    var result = run(connection, after);
                    HasSynchronousStandby = connection.Facts.HasSynchronousStandby;
                    return result;
                }
                catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
                {
                    Close(failure);
                    if (isFresh || !PostgresFailures.IsLost(failure))
                        throw PostgresFailures.Of(failure, "cannot read the log");
                    isFresh = true;
                }
            }
        }
    }

    private AppendConnection Open()
    {
        try
        {
            // Another connection has found a newer primary. The old one may still accept rows.
            if (_connection?.Moves != connections.Dedicated.Moves)
                Close();
            return _connection ??= AppendConnection.Open(connections, lockKey);
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            if (failure is WrongServerException)
                connections.Dedicated.Renew();
            throw PostgresFailures.Of(failure, "cannot connect to the database");
        }
    }

    private void Close(Exception failure)
    {
        Close();
        if (PostgresFailures.IsLost(failure))
            connections.Dedicated.Renew();
    }

    private void Close()
    {
        _connection?.Dispose();
        _connection = null;
    }
}
