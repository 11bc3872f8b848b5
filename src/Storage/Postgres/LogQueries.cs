using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Reads the log over a connection of the caller.</summary>
internal static class LogQueries
{
    private const int ChunkRows = 256;
    private const int ChunkBytes = 1 << 20;
    // The length of a row above 2 kB is read without its body, so this takes well under a second.
    private const int MeasuredRows = 4096;

    private static readonly string _tailText = OwnSession.WithProof(
        "SELECT position, last_zxid, checksum FROM log ORDER BY position DESC LIMIT 1");

    private static readonly string _trimmedText = OwnSession.WithProof(
        "SELECT forgotten_position, forgotten_zxid, forgotten_checksum FROM log_state");

    private static readonly string _rowText = OwnSession.WithProof(
        "SELECT position, last_zxid, checksum FROM log WHERE position = $1");

    public static async ValueTask<(LogTail Tail, SessionFacts Facts)> ReadTailAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(_tailText, connection);
        var (tail, facts) = await ReadOneAsync(command, cancellationToken);
        return (tail ?? default, facts);
    }

    /// <summary>Reads the last trimmed row; the default value if there is none.</summary>
    public static async ValueTask<LogTail> ReadLastTrimmedAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(_trimmedText, connection);
        return (await ReadOneAsync(command, cancellationToken)).Row
            ?? throw new LogCorruptException("the row of the table log_state is missing");
    }

    /// <summary>Reads the tail of the prefix that ends at a position; null if there is no row.</summary>
    public static async ValueTask<LogTail?> ReadAtAsync(
        NpgsqlConnection connection, long position, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(_rowText, connection);
        command.Parameters.Add(PostgresValues.Number(position));
        return (await ReadOneAsync(command, cancellationToken)).Row;
    }

    /// <summary>Checks that a prefix is part of this log, and that no row after it was trimmed.</summary>
    /// <returns>The log's tail.</returns>
    /// <exception cref="LogHistoryChangedException">The check failed.</exception>
    public static async ValueTask<(LogTail Tail, SessionFacts Facts)> CheckPrefixAsync(
        NpgsqlConnection connection, LogTail prefix, CancellationToken cancellationToken)
    {
        // In this order, a row that is trimmed concurrently is reported as trimmed, and not as another history.
        var here = await ReadAtAsync(connection, prefix.Position, cancellationToken);
        var trimmed = await ReadLastTrimmedAsync(connection, cancellationToken);
        var (tail, facts) = await ReadTailAsync(connection, cancellationToken);
        if (prefix.Position > tail.Position)
        {
            throw new LogHistoryChangedException(
                $"the log ends at position {tail.Position}, but rows up to {prefix.Position} were applied");
        }
        if (prefix.Position < trimmed.Position)
            throw Trimmed(prefix.Position, trimmed);
        if (prefix.Position == trimmed.Position)
            here = trimmed;
        if (here is null)
            throw Missing(prefix.Position);
        if (here.Value.Checksum != prefix.Checksum)
            throw new LogHistoryChangedException($"the row at position {prefix.Position} is not the one that was applied");
        return (tail, facts);
    }

    /// <summary>Reads at least one row after a prefix, and checks each against the chain.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="after">The last row of the prefix.</param>
    /// <param name="through">The last position to read. The log must have reached it.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LogHistoryChangedException">The prefix is no longer part of the log, or rows after it were
    /// trimmed.</exception>
    /// <exception cref="LogCorruptException">A row does not match its checksum.</exception>
    public static async ValueTask<List<LogRow>> ReadChunkAsync(
        NpgsqlConnection connection, LogTail after, long through, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadChainAsync(connection, after, through, cancellationToken);
        }
        catch (LogCorruptException)
        {
            // If the database was restored in the meantime, the row belongs to another history, and this check throws.
            await CheckPrefixAsync(connection, after, cancellationToken);
            throw;
        }
    }

    /// <summary>Reads the row after a prefix from the columns position, first_zxid, last_zxid, checksum and body.</summary>
    /// <exception cref="LogCorruptException">The row does not match its checksum.</exception>
    public static LogRow ReadRow(NpgsqlDataReader reader, LogTail after)
    {
        byte[] body = reader.GetFieldValue<byte[]>(4);
        var row = after.Next(reader.GetInt64(1), reader.GetInt64(2), body);
        return row.Checksum == PostgresValues.ReadChecksum(reader, 3) && body.Length > 0
            ? row
            : throw new LogCorruptException($"the row at position {row.Position} is corrupt: it does not match its checksum");
    }

    /// <summary>Reads the columns position, last_zxid and checksum; null if the query has found no row.</summary>
    public static LogTail? TailOf(NpgsqlDataReader reader) =>
        reader.IsDBNull(0) ? null : new LogTail(reader.GetInt64(0), reader.GetInt64(1), PostgresValues.ReadChecksum(reader, 2));

    /// <summary>Finds the last rows before a position whose bodies together have at most <paramref name="bytes"/>. It measures a
    /// bounded number of rows, since measuring the whole log could exceed the command timeout.</summary>
    public static async ValueTask<MeasuredLogRange> MeasureAsync(
        NpgsqlConnection connection, long before, long bytes, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(
            """
            SELECT min(position) FILTER (WHERE bytes <= $3), (max(bytes) FILTER (WHERE bytes <= $3))::bigint, count(*),
              count(*) FILTER (WHERE bytes <= $3)
            FROM (
              SELECT position, sum(octet_length(body)) OVER (ORDER BY position DESC) AS bytes FROM log
              WHERE position < $1 AND position >= $1 - $2) AS lengths
            """,
            connection);
        command.Parameters.Add(PostgresValues.Number(before));
        command.Parameters.Add(PostgresValues.Number(MeasuredRows));
        command.Parameters.Add(PostgresValues.Number(bytes));
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        long fitting = reader.GetInt64(3);
        return fitting == 0
            ? new MeasuredLogRange(before, bytes, IsWhole: false)
            : new MeasuredLogRange(reader.GetInt64(0), bytes - reader.GetInt64(1), IsWhole: fitting == reader.GetInt64(2));
    }

    private static async ValueTask<List<LogRow>> ReadChainAsync(
        NpgsqlConnection connection, LogTail after, long through, CancellationToken cancellationToken)
    {
        var rows = new List<LogRow>();
        long start = after.Position;
        // The server limits the chunk, since it sends the whole result even if the client stops reading.
        await using (var command = new NpgsqlCommand(
            """
            WITH lengths AS (
              SELECT position, sum(octet_length(body)) OVER (ORDER BY position) - octet_length(body) AS bytes_before
              FROM log WHERE position > $1 AND position <= least($2, $1 + $3))
            SELECT position, first_zxid, last_zxid, checksum, body FROM log
            WHERE position > $1 AND position <= (SELECT max(position) FROM lengths WHERE bytes_before < $4) ORDER BY position
            """,
            connection))
        {
            command.Parameters.Add(PostgresValues.Number(start));
            command.Parameters.Add(PostgresValues.Number(through));
            command.Parameters.Add(PostgresValues.Number(ChunkRows));
            command.Parameters.Add(PostgresValues.Number(ChunkBytes));
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            while (await reader.ReadAsync(cancellationToken))
            {
                if (reader.GetInt64(0) != after.Position + 1)
                    break;
                var row = ReadRow(reader, after);
                rows.Add(row);
                after = row.AsTail();
            }
        }
        if (rows.Count > 0)
            return rows;
        var trimmed = await ReadLastTrimmedAsync(connection, cancellationToken);
        throw start < trimmed.Position ? Trimmed(start, trimmed) : Missing(start + 1);
    }

    private static async ValueTask<(LogTail? Row, SessionFacts Facts)> ReadOneAsync(
        NpgsqlCommand command, CancellationToken cancellationToken)
    {
        command.CommandTimeout = PostgresConnections.QuickSeconds;
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        return (TailOf(reader), OwnSession.Check(command.Connection!, reader));
    }

    private static LogCorruptException Missing(long position) => new($"the row at position {position} is missing");

    private static LogHistoryChangedException Trimmed(long position, LogTail trimmed) => new(
        $"the rows up to position {trimmed.Position} were trimmed, but only rows up to {position} were applied");
}

/// <summary>The last rows before a position whose bodies fit into a number of bytes.</summary>
/// <param name="First">The position of the first row; if there are none, the position itself.</param>
/// <param name="BytesLeft">The number of bytes left for earlier rows.</param>
/// <param name="IsWhole">Whether all measured rows fit, so that earlier ones may fit too.</param>
internal readonly record struct MeasuredLogRange(long First, long BytesLeft, bool IsWhole);
