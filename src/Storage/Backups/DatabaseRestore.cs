using Coordination.Storage.Postgres;

namespace Coordination.Storage.Backups;

/// <summary>Creates the tables of a cluster in a PostgreSQL database from a backup.</summary>
internal static class DatabaseRestore
{
    /// <summary>Creates all tables in one transaction, so that an interrupted restore leaves nothing.</summary>
    /// <param name="connectionString">The connection string for Npgsql.</param>
    /// <param name="cluster">The name of the cluster.</param>
    /// <param name="content">The content.</param>
    /// <param name="cancellationToken">Cancels the restore.</param>
    /// <exception cref="DatabaseException">The database cannot be used, or the cluster already has data in it.</exception>
    public static async Task RunAsync(
        string connectionString, string cluster, RestoredContent content, CancellationToken cancellationToken)
    {
        string schema = SchemaName.Of(cluster);
        await using var connections = await PostgresConnections.ToAsync(connectionString, schema, cancellationToken);
        try
        {
            // Checked first, since the preparation would upgrade the tables of an earlier version.
            if (await PostgresDatabase.ExistsAsync(connectionString, schema, cancellationToken))
                throw NotEmpty(connections);
            await using var connection = await connections.Pool.OpenConnectionAsync(cancellationToken);
            // A silo checks at its start whether the database is durable.
            await DatabaseCheck.RunAsync(connection, isAssumedDurable: true, cancellationToken);
            var rows = new RestoredRows(content);
            await PostgresSchema.PrepareAsync(connection, schema, rows, SchemaLimits.ForSilo, cancellationToken);
            if (!rows.AreInserted)
                throw NotEmpty(connections);
            await SchemaName.ClaimAsync(connection, cluster, cancellationToken);
        }
        // An IOException is one of the backup's file.
        catch (Exception failure) when (failure is not IOException && PostgresFailures.IsUnavailable(failure))
        {
            throw new DatabaseException($"{connections.Description} cannot be used: {PostgresFailures.TextOf(failure)}", failure);
        }
    }

    private static DatabaseException NotEmpty(PostgresConnections connections) =>
        new($"{connections.Description} is not empty. Restore into another cluster or database");
}
