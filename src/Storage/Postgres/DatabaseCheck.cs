using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Checks that a database keeps committed writes.</summary>
internal static class DatabaseCheck
{
    /// <summary>An expression that lists the settings with which a crash can lose committed writes.</summary>
    public const string LossySettings =
        """
        concat_ws(', ', 'fsync=' || nullif(current_setting('fsync'), 'on'),
          'full_page_writes=' || nullif(current_setting('full_page_writes'), 'on'))
        """;

    private const string Settings = $"SELECT {LossySettings}, current_setting('server_encoding')";

    /// <param name="connection">A connection to the database.</param>
    /// <param name="isAssumedDurable">Whether to accept <c>fsync=off</c> and <c>full_page_writes=off</c>.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    /// <exception cref="DatabaseException">The database can lose committed writes, or its encoding is not UTF-8.</exception>
    public static async Task RunAsync(
        NpgsqlConnection connection, bool isAssumedDurable, CancellationToken cancellationToken)
    {
        await NoCancelRequests.CheckAsync(connection, cancellationToken);
        await using var command = new NpgsqlCommand(Settings, connection);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        if (reader.GetString(0) is { Length: > 0 } unsafeSettings && !isAssumedDurable)
        {
            throw new DatabaseException(
                $"the database reports {unsafeSettings}: it can lose committed writes. If it is a managed service that is durable "
                + "nevertheless, set --database-assume-durable");
        }
        if (reader.GetString(1) is var encoding && encoding != "UTF8")
            throw new DatabaseException($"the database's encoding is {encoding}; it must be UTF8");
    }
}
