using System.Globalization;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Reads the timeline of a primary. Each promotion begins a higher one, and it cannot change during a session.</summary>
internal static class PostgresTimeline
{
    // The name of each WAL file begins with it. pg_control_checkpoint() would show a promotion only after the next checkpoint.
    private const string TimelineText = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";
    private const string SystemText = "SELECT system_identifier FROM pg_control_system()";

    /// <returns>Null if the service hides it.</returns>
    public static async Task<long?> ReadAsync(NpgsqlConnection connection, bool blocks)
    {
        string? digits = await TryReadAsync(connection, TimelineText, blocks) as string;
        return uint.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out uint number) ? number : null;
    }

    /// <summary>Reads the number that a primary shares with its standbys and physical copies. Only their timelines can be compared:
    /// a server that pg_upgrade or a dump has made has another number, and begins at timeline 1.</summary>
    /// <returns>0 if the service hides it.</returns>
    public static async Task<long> ReadSystemAsync(NpgsqlConnection connection, bool blocks) =>
        await TryReadAsync(connection, SystemText, blocks) as long? ?? 0;

    private static async Task<object?> TryReadAsync(NpgsqlConnection connection, string text, bool blocks)
    {
        try
        {
            return await LoginStatement.ReadAsync(connection, text, blocks);
        }
        catch (PostgresException failure) when (failure.SqlState is PostgresErrorCodes.UndefinedFunction
            or PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.FeatureNotSupported
            or PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            return null;
        }
    }
}
