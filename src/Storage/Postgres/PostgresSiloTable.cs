using Npgsql;

namespace Coordination.Storage.Postgres;

internal sealed class PostgresSiloTable(PostgresPool source) : ISiloTable
{
    private const int MaxSilos = 4_000;

    // The column client_address cannot be null. It has this value if the silo's address is in unpublished_address.
    private const string NoAddress = "0.0.0.0:0";

    // Null until this silo is in the table.
    private volatile RecentHeartbeat? _recent;

    public async Task<int> RegisterAsync(SiloEntry entry, CancellationToken cancellationToken)
    {
        const string text =
            """
            INSERT INTO silo
              (identity, number, heartbeat, client_address, is_observer, format_level, unpublished_address, secure_address,
                lease_ms, sync_limit_ms, max_log_silence_ms, options, sees_small_gaps)
            SELECT $1, min(free.number), 0, $2, $4, $5, $6, $7, $8, $9, $10, $11, true
            FROM generate_series(1, $3) AS free (number)
            WHERE NOT EXISTS (SELECT FROM silo WHERE silo.number = free.number)
            HAVING min(free.number) IS NOT NULL
            RETURNING number
            """;
        var (published, unpublished) = entry.IsUnpublished ? (NoAddress, entry.ClientAddress) : (entry.ClientAddress, null);
        int registered = await RunAsync(
            async connection =>
            {
                await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
                await DurableCommit.RequireAsync(connection, cancellationToken);
                // Silos are added one after the other. An advisory lock does not block heartbeats, as a table lock would.
                await using (var lockSilos = new NpgsqlCommand(
                    "SELECT pg_advisory_xact_lock('silo'::regclass::oid::bigint)", connection))
                    await lockSilos.ExecuteNonQueryAsync(cancellationToken);
                await using var command = new NpgsqlCommand(text, connection);
                command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = entry.Identity });
                command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = published });
                command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = MaxSilos });
                command.Parameters.Add(new NpgsqlParameter<bool> { TypedValue = entry.Role == SiloRole.Observer });
                command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = entry.FormatLevel });
                command.Parameters.Add(new NpgsqlParameter<string?> { TypedValue = unpublished });
                command.Parameters.Add(new NpgsqlParameter<string?> { TypedValue = entry.SecureAddress });
                command.Parameters.Add(new NpgsqlParameter<int?> { TypedValue = entry.Times?.Lease });
                command.Parameters.Add(new NpgsqlParameter<int?> { TypedValue = entry.Times?.SyncLimit });
                command.Parameters.Add(new NpgsqlParameter<int?> { TypedValue = entry.Times?.MaxLogSilence });
                command.Parameters.Add(new NpgsqlParameter<string?> { TypedValue = entry.Options });
                if (await command.ExecuteScalarAsync(cancellationToken) is not int number)
                    throw new LogUnavailableException($"the cluster already has the maximum of {MaxSilos} silos");
                await transaction.CommitAsync(cancellationToken);
                return number;
            },
            cancellationToken);
        _recent = new RecentHeartbeat(() => BeatAsync(entry.Identity, step: 0, CancellationToken.None));
        return registered;
    }

    public Task<bool> SendHeartbeatAsync(Guid identity, CancellationToken cancellationToken)
    {
        return _recent?.TrackAsync(SendAsync) ?? SendAsync();

        Task<bool> SendAsync() => BeatAsync(identity, step: 1, cancellationToken);
    }

    /// <inheritdoc cref="ILog.ConfirmPrimaryAsync"/>
    public ValueTask RequireRecentHeartbeatAsync() => _recent?.RequireAsync() ?? ValueTask.CompletedTask;

    public Task<IReadOnlyList<SiloRecord>> ReadAsync(CancellationToken cancellationToken) => RunAsync(
        async connection =>
        {
            const string text =
                """
                SELECT identity, coalesce(unpublished_address, client_address), is_observer, format_level, number, entry, heartbeat,
                  unpublished_address IS NOT NULL, secure_address, lease_ms, sync_limit_ms, max_log_silence_ms, options
                FROM silo ORDER BY number
                """;
            var silos = new List<SiloRecord>();
            await using var command = new NpgsqlCommand(text, connection);
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            while (await reader.ReadAsync(cancellationToken))
            {
                var role = reader.GetBoolean(2) ? SiloRole.Observer : SiloRole.Participant;
                var entry = new SiloEntry(reader.GetGuid(0), reader.GetString(1), role, reader.GetInt32(3))
                {
                    IsUnpublished = reader.GetBoolean(7),
                    SecureAddress = reader.IsDBNull(8) ? null : reader.GetString(8),
                    Times = reader.IsDBNull(9)
                        ? null
                        : new SiloTimes(reader.GetInt32(9), reader.GetInt32(10), reader.GetInt32(11)),
                    Options = reader.IsDBNull(12) ? null : reader.GetString(12),
                };
                silos.Add(new SiloRecord(entry, reader.GetInt32(4), reader.GetInt64(5), reader.GetInt64(6)));
            }
            return (IReadOnlyList<SiloRecord>)silos;
        },
        cancellationToken);

    public Task LeaveAsync(Guid identity, CancellationToken cancellationToken) => RunAsync(
        async connection =>
        {
            await using var command = new NpgsqlCommand(
                $"DELETE FROM silo WHERE identity = $1 AND {DurableCommit.Condition}", connection);
            command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = identity });
            return await command.ExecuteNonQueryAsync(cancellationToken);
        },
        cancellationToken);

    public Task<bool> RemoveAsync(SiloRecord silo, CancellationToken cancellationToken) => RunAsync(
        async connection =>
        {
            await using var command = new NpgsqlCommand(
                $"DELETE FROM silo WHERE identity = $1 AND heartbeat = $2 AND {DurableCommit.Condition}", connection);
            command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = silo.Identity });
            command.Parameters.Add(PostgresValues.Number(silo.Heartbeat));
            return await command.ExecuteNonQueryAsync(cancellationToken) == 1;
        },
        cancellationToken);

    // Other silos measure time by the counter, so a heartbeat between the regular ones has the step 0.
    private Task<bool> BeatAsync(Guid identity, int step, CancellationToken cancellationToken) => RunAsync(
        async connection =>
        {
            await using var command = new NpgsqlCommand(
                $"UPDATE silo SET heartbeat = heartbeat + $2 WHERE identity = $1 AND {DurableCommit.Condition}", connection);
            command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = identity });
            command.Parameters.Add(PostgresValues.Number(step));
            return await command.ExecuteNonQueryAsync(cancellationToken) == 1;
        },
        cancellationToken);

    private async Task<T> RunAsync<T>(Func<NpgsqlConnection, Task<T>> run, CancellationToken cancellationToken)
    {
        bool wasOpen = false;
        try
        {
            var opening = source.OpenConnectionAsync(cancellationToken);
            wasOpen = opening.IsCompletedSuccessfully;
            await using var connection = await opening;
            // A heartbeat that is on no standby can be lost in a failover.
            using var warnings = new CommitWarnings(connection);
            var answer = await run(connection);
            warnings.ThrowIfAny();
            return answer;
        }
        catch (OperationCanceledException) when (wasOpen)
        {
            // The heartbeat timed out, so the server may not respond. That does not follow if a search or a login has taken a part
            // of its time: each heartbeat would then discard their result, and time out for the same reason.
            source.Renew();
            throw;
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            if (PostgresFailures.IsLost(failure))
                source.Renew();
            throw PostgresFailures.Of(failure, "cannot access the table of silos");
        }
    }
}
