using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Has PostgreSQL compress new values of the log and the checkpoint with LZ4, if it was built with that.</summary>
/// <remarks>Silos of all versions read and write the same bytes either way. So this is no step of the schema, and a silo starts
/// without it.</remarks>
internal static class ColumnCompression
{
    private const int FirstVersion = 14;
    private const int MaxAttempts = 3;

    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(200);

    /// <returns>False if a table is in use or may not be changed. The next start tries again.</returns>
    public static async ValueTask<bool> TryEnableAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        if (connection.PostgreSqlVersion.Major < FirstVersion)
            return true;
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            try
            {
                await EnableAsync(connection, "log", "body", cancellationToken);
                await EnableAsync(connection, "znode", "data", cancellationToken);
                return true;
            }
            catch (PostgresException failure) when (PostgresFailures.IsCertainlyNotDone(failure))
            {
                await Task.Delay(_pause, cancellationToken);
            }
        }
        return false;
    }

    // Appends queue behind the wait for the lock, so it is well below the timeout of a term. A method that an administrator has
    // chosen stays.
    private static async Task EnableAsync(
        NpgsqlConnection connection, string table, string column, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(
            $"""
            DO $$ BEGIN
              IF (SELECT attcompression = '' FROM pg_attribute WHERE attrelid = '{table}'::regclass AND attname = '{column}')
                AND (SELECT 'lz4' = ANY(enumvals) FROM pg_settings WHERE name = 'default_toast_compression')
              THEN
                PERFORM set_config('lock_timeout', '100ms', true), {DurableCommit.Condition};
                ALTER TABLE {table} ALTER {column} SET STORAGE EXTENDED, ALTER {column} SET COMPRESSION lz4;
              END IF;
            END $$
            """,
            connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
