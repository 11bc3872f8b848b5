using System.Runtime.CompilerServices;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>The log in a PostgreSQL database, which several silos share.</summary>
/// <remarks>An append is one round trip over a dedicated connection, and blocks the caller's thread. Other operations use
/// connections of the pool.</remarks>
internal sealed class PostgresLog : ILog, IFailoverHistory
{
    private const int TrimmedRows = 256;
    private const int TrimmedBytes = 1 << 20;

    private readonly PostgresConnections _connections;
    private readonly PostgresAppender _appender;

    public PostgresLog(PostgresConnections connections, Guid incarnation, string cluster)
    {
        _connections = connections;
        _appender = new PostgresAppender(connections, PostgresSchema.KeyOf(cluster), AppendLockLimits.ForSilo());
        AppendLock = new PostgresAppendLock(this, _appender, connections.Confirmation);
        Incarnation = incarnation;
    }

    public Guid Incarnation { get; }

    public bool IsShared => true;

    public IAppendLock AppendLock { get; }

    public IFailoverHistory Failovers => this;

    /// <summary>The table with the heartbeats of this silo; null for a command.</summary>
    public PostgresSiloTable? Silos { get; init; }

    public ValueTask<IReadOnlyList<FailoverGap>> ReadGapsAsync(CancellationToken cancellationToken) => _connections.Tail.RunAsync(
        "cannot read the failovers of the database",
        connection => ServerAdoption.ReadGapsAsync(connection, cancellationToken),
        cancellationToken);

    public ValueTask<long> ReadFirstPositionAsync(CancellationToken cancellationToken) => _connections.Pool.RunAsync(
        "cannot read the first position of the log",
        async connection => (await LogQueries.ReadLastTrimmedAsync(connection, cancellationToken)).Position + 1,
        cancellationToken);

    public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => _connections.Tail.RunAsync(
        "cannot read the tail of the log",
        async connection =>
        {
            var (tail, facts) = await LogQueries.ReadTailAsync(connection, cancellationToken);
            _connections.Confirmation.Observe(facts);
            if (!facts.NeedsAdoption)
                return tail;
            // An append would adopt the server, too. But an idle silo would keep rejecting the clients that have seen a lost zxid.
            await Task.Run(() => _connections.Adoption.Run(connection), CancellationToken.None);
            return (await LogQueries.ReadTailAsync(connection, cancellationToken)).Tail;
        },
        cancellationToken);

    public ValueTask ConfirmPrimaryAsync() => Silos?.RequireRecentHeartbeatAsync() ?? ValueTask.CompletedTask;

    public ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken cancellationToken) => _connections.Pool.RunAsync(
        $"cannot read row {position} of the log",
        async connection =>
        {
            var here = await LogQueries.ReadAtAsync(connection, position, cancellationToken);
            var trimmed = await LogQueries.ReadLastTrimmedAsync(connection, cancellationToken);
            return position == trimmed.Position ? trimmed : position > trimmed.Position ? here : null;
        },
        cancellationToken);

    public async ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        LogAppends.Check(rows, expected);
        if (_appender.TryInsert(rows, expected))
            return true;
        // Its checksum covers the others.
        var row = rows[^1];
        try
        {
            return await _connections.Tail.RunAsync(
                $"cannot read whether row {row.Position} is committed",
                connection => IsCommittedAsync(connection, row),
                CancellationToken.None);
        }
        catch (LogUnavailableException failure)
        {
            throw new LogOutcomeUnknownException(failure.Message, failure);
        }
    }

    public ValueTask ProbeCommitAsync()
    {
        _appender.ProbeCommit();
        return ValueTask.CompletedTask;
    }

    public async IAsyncEnumerable<LogRow> ReadAsync(
        LogTail after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        const string what = "the log cannot be read";
        var (tail, facts) = await _connections.Pool.RunAsync(
            what, connection => LogQueries.CheckPrefixAsync(connection, after, cancellationToken), cancellationToken);
        while (after.Position < tail.Position)
        {
            // One connection per chunk, so that a slow caller does not keep one.
            var last = after;
            var rows = await _connections.Pool.RunAsync(
                what,
                connection => LogQueries.ReadChunkAsync(connection, last, tail.Position, cancellationToken),
                cancellationToken);
            foreach (var row in rows)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (facts.HasSynchronousStandby && !_connections.Confirmation.Covers(row.LastZxid))
                    await _connections.Confirmation.RequireAsync(tail, cancellationToken);
                yield return row;
            }
            after = rows[^1].AsTail();
        }
    }

    public async ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken cancellationToken)
    {
        long first = (await ReadTailAsync(cancellationToken)).Position;
        var range = new MeasuredLogRange(first + 1, bytes, IsWhole: true);
        while (range.IsWhole)
        {
            var last = range;
            range = await _connections.Pool.RunAsync(
                "cannot read the size of the log",
                connection => LogQueries.MeasureAsync(connection, last.First, last.BytesLeft, cancellationToken),
                cancellationToken);
            first = Math.Min(first, range.First);
        }
        return Math.Max(1, first);
    }

    public ValueTask<bool> TrimAsync(long firstKept, CancellationToken cancellationToken)
    {
        // The last row stays, since the next one is chained to it. Rows that the checkpoint does not contain stay even if firstKept
        // is higher: the database may have been restored since the caller read the checkpoint. The row lock on log_state serializes
        // the silos. The statement selects ranges instead of joining, since a join on a table that was not analyzed yet can compare
        // all pairs of rows.
        const string text =
            $"""
            WITH bounds AS (
              SELECT least($1, (SELECT max(position) FROM log), checkpoint_state.position + 1) AS first_kept
              FROM checkpoint_state),
            state AS (
              SELECT forgotten_position FROM log_state WHERE {DurableCommit.Condition} FOR UPDATE),
            candidates AS (
              SELECT position, sum(octet_length(body)) OVER (ORDER BY position) - octet_length(body) AS bytes_before
              FROM log
              WHERE position > (SELECT forgotten_position FROM state)
                AND position <= (SELECT forgotten_position FROM state) + $2
                AND position < (SELECT first_kept FROM bounds)),
            last AS (
              SELECT position, last_zxid, checksum FROM log
              WHERE position = (SELECT max(position) FROM candidates WHERE bytes_before < $3)),
            trimmed AS (
              DELETE FROM log
              WHERE position > (SELECT forgotten_position FROM state) AND position <= (SELECT position FROM last)),
            moved AS (
              UPDATE log_state SET forgotten_position = last.position, forgotten_zxid = last.last_zxid,
                forgotten_checksum = last.checksum
              FROM last)
            SELECT coalesce((SELECT position FROM last), (SELECT forgotten_position FROM state)) + 1
              < (SELECT first_kept FROM bounds)
            """;
        return _connections.Pool.RunAsync(
            "cannot trim the log",
            async connection =>
            {
                await using var command = new NpgsqlCommand(text, connection);
                command.Parameters.Add(PostgresValues.Number(firstKept));
                command.Parameters.Add(PostgresValues.Number(TrimmedRows));
                command.Parameters.Add(PostgresValues.Number(TrimmedBytes));
                return await command.ExecuteScalarAsync(cancellationToken) is true;
            },
            cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _appender.Dispose();
        return ValueTask.CompletedTask;
    }

    private async ValueTask<bool> IsCommittedAsync(NpgsqlConnection connection, LogRow row)
    {
        if (await LogQueries.ReadAtAsync(connection, row.Position, CancellationToken.None) is { } found
            && (found.Checksum != row.Checksum
                || await _connections.Confirmation.TryCommitAsync(connection, found, CancellationToken.None)))
        {
            return found.Checksum == row.Checksum;
        }
        var trimmed = await LogQueries.ReadLastTrimmedAsync(connection, CancellationToken.None);
        return row.Position > trimmed.Position
            ? false
            : throw new LogHistoryChangedException($"the row at position {row.Position} was trimmed");
    }
}
