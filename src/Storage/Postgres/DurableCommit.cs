using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Makes a transaction commit with the current <c>synchronous_commit</c>, and with <c>on</c> instead of
/// <c>off</c>.</summary>
/// <remarks>A reload changes the setting of an open session, even between a statement and its commit. So each transaction sets a
/// value of its own, also if the current one is safe. A value for the whole session would hide a reload to a stronger
/// one.</remarks>
internal static class DurableCommit
{
    /// <summary>For the WHERE clause of a statement that is a transaction by itself. It is always true.</summary>
    /// <remarks>The function is volatile, so PostgreSQL evaluates it for each row that the statement writes or locks.</remarks>
    public const string Condition =
        "set_config('synchronous_commit', coalesce(nullif(current_setting('synchronous_commit'), 'off'), 'on'), true) <> 'off'";

    /// <summary>For a transaction that has begun.</summary>
    public static async Task RequireAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand($"SELECT {Condition}", connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
