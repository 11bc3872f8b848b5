using Npgsql;

namespace Coordination.Cluster.Tests.Following;

/// <summary>Trims the log of a cluster like a silo, but one row at a time.</summary>
internal sealed class TrimmedRows : IAsyncDisposable
{
    private const string TrimOne =
        """
        WITH first AS (
          SELECT position, last_zxid, checksum FROM log
          WHERE position = (SELECT forgotten_position + 1 FROM log_state)),
        trimmed AS (
          DELETE FROM log WHERE position = (SELECT position FROM first))
        UPDATE log_state SET forgotten_position = first.position, forgotten_zxid = first.last_zxid, forgotten_checksum = first.checksum
        FROM first
        """;

    private readonly NpgsqlDataSource _direct;

    public TrimmedRows(PostgresCluster cluster)
    {
        var settings = new NpgsqlConnectionStringBuilder(cluster.Database.ConnectionString) { SearchPath = cluster.Name };
        _direct = NpgsqlDataSource.Create(settings);
    }

    /// <summary>Waits until the checkpoint contains a position, so that it can be trimmed.</summary>
    public async Task UntilCheckpointAsync(long position, TimeSpan maxWait)
    {
        await using var command = _direct.CreateCommand("SELECT position FROM checkpoint_state");
        await Wait.UntilAsync(
            async () => (long)(await command.ExecuteScalarAsync())! >= position, maxWait, () => "the checkpoint does not come forward");
    }

    public async Task TrimOneByOneAsync(long through, CancellationToken cancellationToken)
    {
        await using var command = _direct.CreateCommand(TrimOne);
        for (long position = 1; position <= through; position++)
            await command.ExecuteNonQueryAsync(cancellationToken);
    }

    public ValueTask DisposeAsync() => _direct.DisposeAsync();
}
