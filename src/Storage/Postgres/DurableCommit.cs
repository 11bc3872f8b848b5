using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Makes a transaction wait until the disks of the primary and of its synchronous standbys have it, whatever
/// <c>synchronous_commit</c> is. Only <c>remote_apply</c> is stronger, and stays.</summary>
/// <remarks>A reload changes the setting of an open session, even between a statement and its commit. So each transaction sets a
/// value of its own, also if the current one is safe. A value for the whole session would hide a reload to a stronger
/// one.</remarks>
internal static class DurableCommit
{
    /// <summary>For the WHERE clause of a statement that is a transaction by itself. It is always true.</summary>
    /// <remarks>The function is volatile, so PostgreSQL evaluates it for each row that the statement writes or locks.</remarks>
    public const string Condition =
        "set_config('synchronous_commit', "
        + "CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, true) <> 'off'";

    /// <summary>For a transaction that has begun.</summary>
    public static async Task RequireAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand($"SELECT {Condition}", connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
