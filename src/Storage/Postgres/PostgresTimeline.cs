using System.Globalization;
using Coordination.Engine;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Makes the log skip epochs after a failover, so that no zxid of the old primary is issued again.</summary>
/// <remarks>Each promotion begins a timeline. No silo can know whether the new primary lacks rows, since the silos that have
/// applied them may be gone. So every change of the timeline counts. The timeline of a primary cannot change during a session, so
/// one check for each connection suffices.
/// <para>The methods block: after one asynchronous call, .NET emulates the blocking calls of a socket, which would slow every
/// append.</para></remarks>
internal static class PostgresTimeline
{
    private const long Unknown = 0;
    private const int MaxAttempts = 10;
    // A dump can be restored on a server with any timeline, which must not use up the epochs.
    private const int MaxCountedFailovers = 10;

    // One statement, so that a paused silo holds no lock. The row lock admits one silo, and excludes a trim. The insert fails if a
    // silo of an earlier version has appended since the tail was read.
    private const string SkipText =
        $"""
        WITH state AS (
          SELECT FROM log_state WHERE timeline = $1 AND forgotten_position < $3 AND {DurableCommit.Condition} FOR UPDATE),
        inserted AS (
          INSERT INTO log (position, first_zxid, last_zxid, checksum, body) SELECT $3, $4, $4, $5, $6 FROM state
          ON CONFLICT (position) DO NOTHING RETURNING position)
        UPDATE log_state SET timeline = $2, failover_gaps = failover_gaps || ARRAY[$7, $4] FROM inserted
        """;

    /// <summary>Stores the server's timeline. If another one was stored, the same transaction skips epochs.</summary>
    /// <param name="connection">A connection without a transaction.</param>
    /// <returns>False if the server is a standby, which can be promoted while the connection is open.</returns>
    /// <exception cref="NpgsqlException">The database is unavailable.</exception>
    public static bool TryAdopt(NpgsqlConnection connection)
    {
        if (ReadValue(connection, "SELECT pg_is_in_recovery()") is true)
            return false;
        if (ReadCurrent(connection) is not { } current)
            return true;
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            long stored = ReadValue(connection, "SELECT timeline FROM log_state") as long?
                ?? throw new LogCorruptException("the row of the table log_state is missing");
            if (stored == current)
                return true;
            if (stored == Unknown)
                StoreFirst(connection, current);
            else
                TrySkip(connection, stored, current);
        }
        throw new NpgsqlException($"cannot store the timeline {current}, because other silos keep appending");
    }

    /// <inheritdoc cref="IFailoverHistory.ReadGapsAsync" path="/summary"/>
    public static async ValueTask<IReadOnlyList<FailoverGap>> ReadGapsAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(connection, "SELECT failover_gaps FROM log_state");
        long[] zxids = await command.ExecuteScalarAsync(cancellationToken) as long[]
            ?? throw new LogCorruptException("the row of the table log_state is missing");
        return [.. zxids.Chunk(2).Select(static pair => new FailoverGap(pair[0], pair[1]))];
    }

    // Null if the service hides it. pg_control_checkpoint() would show a promotion only after the next checkpoint.
    private static long? ReadCurrent(NpgsqlConnection connection)
    {
        try
        {
            string? digits = ReadValue(connection, "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)") as string;
            return uint.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out uint number) ? number : null;
        }
        catch (PostgresException failure) when (failure.SqlState is PostgresErrorCodes.UndefinedFunction
            or PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.FeatureNotSupported
            or PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            return null;
        }
    }

    private static void StoreFirst(NpgsqlConnection connection, long current)
    {
        using var command = CreateCommand(
            connection, $"UPDATE log_state SET timeline = $2 WHERE timeline = $1 AND {DurableCommit.Condition}");
        command.Parameters.Add(PostgresValues.Number(Unknown));
        command.Parameters.Add(PostgresValues.Number(current));
        command.ExecuteNonQuery();
    }

    private static void TrySkip(NpgsqlConnection connection, long stored, long current)
    {
        var tail = LogQueries.ReadTail(connection);
        // If timelines lie in between, their primaries may have skipped epochs, in rows that this server has not received.
        int failovers = (int)Math.Clamp(current - stored, 1, MaxCountedFailovers);
        int epoch = checked(Zxid.EpochOf(tail.LastZxid) + (failovers * FailoverGap.SkippedEpochs));
        var row = EpochRow.SkipTo(tail, Zxid.FirstOf(epoch), DateTimeOffset.UtcNow);
        using var command = CreateCommand(connection, SkipText);
        command.Parameters.Add(PostgresValues.Number(stored));
        command.Parameters.Add(PostgresValues.Number(current));
        command.Parameters.Add(PostgresValues.Number(row.Position));
        command.Parameters.Add(PostgresValues.Number(row.LastZxid));
        command.Parameters.Add(PostgresValues.Checksum(row.Checksum));
        command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = row.Body.ToArray() });
        command.Parameters.Add(PostgresValues.Number(tail.LastZxid));
        command.ExecuteNonQuery();
    }

    private static object? ReadValue(NpgsqlConnection connection, string text)
    {
        using var command = CreateCommand(connection, text);
        return command.ExecuteScalar();
    }

    private static NpgsqlCommand CreateCommand(NpgsqlConnection connection, string text) =>
        new(text, connection) { CommandTimeout = PostgresConnections.QuickSeconds };
}
