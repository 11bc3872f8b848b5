using System.Text;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>The schema name of a cluster. PostgreSQL truncates identifiers to 63 bytes, so two clusters can have the
/// same.</summary>
internal static class SchemaName
{
    private const int MaxBytes = 63;

    /// <summary>Truncates the name of a cluster as PostgreSQL does.</summary>
    public static string Of(string cluster)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(cluster);
        if (bytes.Length <= MaxBytes)
            return cluster;
        int length = MaxBytes;
        while ((bytes[length] & 0b1100_0000) == 0b1000_0000)
            length--;
        return Encoding.UTF8.GetString(bytes, 0, length);
    }

    /// <summary>Claims a prepared schema for a cluster whose name was truncated. The owner of a schema is the deployment in its
    /// Orleans membership table.</summary>
    /// <exception cref="DatabaseException">The schema belongs to another cluster.</exception>
    public static async Task ClaimAsync(NpgsqlConnection connection, string cluster, CancellationToken cancellationToken)
    {
        string schema = Of(cluster);
        if (schema == cluster || await ReadOwnerAsync(connection, cluster, cancellationToken) == cluster)
            return;
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await DurableCommit.RequireAsync(connection, cancellationToken);
        // Another cluster may start at the same time.
        await using (var lockSchema = new NpgsqlCommand($"SELECT pg_advisory_xact_lock({SchemaPreparation.AdvisoryLock})", connection))
            await lockSchema.ExecuteNonQueryAsync(cancellationToken);
        await using (var claim = new NpgsqlCommand(
            """
            INSERT INTO orleans_membership (deployment, version) SELECT $1, 0
            WHERE NOT EXISTS (SELECT FROM orleans_membership)
            """,
            connection))
        {
            claim.Parameters.Add(new NpgsqlParameter<string> { TypedValue = cluster });
            await claim.ExecuteNonQueryAsync(cancellationToken);
        }
        if (await ReadOwnerAsync(connection, cluster, cancellationToken) is { } owner && owner != cluster)
        {
            throw new DatabaseException(
                $"the cluster {cluster} would share the schema {schema} with the cluster {owner}: "
                + $"PostgreSQL uses only the first {MaxBytes} bytes of a name");
        }
        await transaction.CommitAsync(cancellationToken);
    }

    private static async Task<string?> ReadOwnerAsync(
        NpgsqlConnection connection, string cluster, CancellationToken cancellationToken)
    {
        await using var query = new NpgsqlCommand(
            "SELECT deployment FROM orleans_membership ORDER BY deployment = $1 DESC LIMIT 1", connection);
        query.Parameters.Add(new NpgsqlParameter<string> { TypedValue = cluster });
        return await query.ExecuteScalarAsync(cancellationToken) as string;
    }
}
