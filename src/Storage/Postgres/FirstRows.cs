using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Inserts the first rows into the tables of a new cluster, in the transaction that creates them.</summary>
internal abstract class FirstRows
{
    public abstract Task InsertAsync(NpgsqlConnection connection, CancellationToken cancellationToken);

    protected static async Task InsertStateAsync(
        NpgsqlConnection connection, LogTail trimmed, CheckpointState state, CancellationToken cancellationToken)
    {
        await using (var command = new NpgsqlCommand("INSERT INTO log_state VALUES (true, $1, $2, $3, $4, $5)", connection))
        {
            command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = PostgresSchema.Version });
            command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = Guid.NewGuid() });
            command.Parameters.Add(PostgresValues.Number(trimmed.Position));
            command.Parameters.Add(PostgresValues.Number(trimmed.LastZxid));
            command.Parameters.Add(PostgresValues.Checksum(trimmed.Checksum));
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
        await using (var command = new NpgsqlCommand(
            "INSERT INTO checkpoint_state VALUES (true, $1, $2, $3, $4, $5, 0)", connection))
        {
            PostgresValues.Add(command.Parameters, state);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
    }
}

/// <summary>The rows of an empty service.</summary>
/// <param name="genesis">The state of the checkpoint.</param>
/// <param name="znodes">The znodes of the checkpoint.</param>
internal sealed class GenesisRows(CheckpointState genesis, IReadOnlyCollection<ZnodeChange> znodes) : FirstRows
{
    public override async Task InsertAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await InsertStateAsync(connection, trimmed: default, genesis, cancellationToken);
        await CheckpointChanges.WriteAsync(connection, znodes, genesis.FormatLevel, cancellationToken);
    }
}

/// <summary>The rows of a backup.</summary>
internal sealed class RestoredRows(RestoredContent content) : FirstRows
{
    /// <summary>Whether the rows were inserted. Otherwise the cluster already exists.</summary>
    public bool AreInserted { get; private set; }

    public override async Task InsertAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        AreInserted = true;
        // The source of the rows can be slow.
        await using (var command = new NpgsqlCommand("SET LOCAL idle_in_transaction_session_timeout = 0", connection))
            await command.ExecuteNonQueryAsync(cancellationToken);
        var (trimmed, first) = content.Log;
        await InsertStateAsync(connection, trimmed, content.State, cancellationToken);
        await InsertAsync(connection, first, cancellationToken);
        await foreach (var delta in content.Changes.WithCancellation(cancellationToken))
        {
            await CheckpointChanges.WriteAsync(connection, delta.Znodes, delta.Target.FormatLevel, cancellationToken);
            await CheckpointChanges.WriteOthersAsync(connection, delta, cancellationToken);
        }
    }

    private static async Task InsertAsync(NpgsqlConnection connection, LogRow row, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("INSERT INTO log VALUES ($1, $2, $3, $4, $5)", connection);
        command.Parameters.Add(PostgresValues.Number(row.Position));
        command.Parameters.Add(PostgresValues.Number(row.FirstZxid));
        command.Parameters.Add(PostgresValues.Number(row.LastZxid));
        command.Parameters.Add(PostgresValues.Checksum(row.Checksum));
        command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = row.Body.ToArray() });
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
