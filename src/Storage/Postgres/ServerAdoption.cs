using System.Diagnostics;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Protocol;
using Npgsql;
using NpgsqlTypes;

namespace Coordination.Storage.Postgres;

/// <summary>Makes the log skip epochs before its first append on another server, so that no lost zxid is issued again.</summary>
/// <remarks>No silo can know whether the database lacks rows, since the silos that have applied them may be gone. So every restart,
/// promotion and restore counts. The timeline alone would miss many: a restored database keeps it, two promotions can begin the
/// same one, and some services hide it.
/// <para>The methods block, for the reason that <see cref="LoginStatement"/> gives.</para></remarks>
/// <param name="closing">Ends the pause before a skip.</param>
internal sealed class ServerAdoption(CancellationToken closing)
{
    private const long UnknownTimeline = 0;
    private const int MaxAttempts = 10;

    // Every role can read these. The time changes with a restart, a promotion or a physical restore. A dump that is restored on the
    // same server changes the path, which has the oid of the database and the filenode of the table.
    private const string PresentServer =
        "concat_ws(' ', (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, pg_relation_filepath('log'))";

    // $1 and $2 are the stored and the present server as the silo has read them. $3 and $4 are the new timeline and the time.
    private const string IsUnchanged = $"server = $1 AND {PresentServer} = $2 AND {DurableCommit.Condition}";
    private const string StorePresent = "UPDATE log_state SET server = $2, timeline = $3, served_at = $4";
    private const string StoreFirstText = $"{StorePresent} WHERE {IsUnchanged}";

    // One statement, so that a paused silo holds no lock. The row lock admits one silo, and excludes a trim. The insert fails if
    // another silo has appended since the tail was read.
    private const string SkipText =
        $"""
        WITH state AS (SELECT FROM log_state WHERE forgotten_position < $5 AND {IsUnchanged} FOR UPDATE),
        inserted AS (
          INSERT INTO log (position, first_zxid, last_zxid, checksum, body) SELECT $5, $6, $6, $7, $8 FROM state
          ON CONFLICT (position) DO NOTHING RETURNING position)
        {StorePresent}, failover_gaps = failover_gaps || ARRAY[$9, $6] FROM inserted
        """;

    private const string MarkText =
        $"""
        SELECT set_config('{OwnSession.AdoptedFile}', pg_relation_filenode('log')::text, false) FROM log_state
        WHERE server = {PresentServer}
        """;

    // A time that is lost only makes the next skip larger, so the commit waits for nothing. A time that was stored before the skip
    // would make it too small.
    private const string StoreTimeText =
        $"""
        UPDATE log_state SET served_at = $1
        WHERE server = {PresentServer} AND set_config('synchronous_commit', 'off', true) = 'off'
        """;

    private static readonly string _stateText = OwnSession.WithProof(
        $"SELECT server, {PresentServer}, timeline, served_at FROM log_state");

    private static readonly string _lastRowText = OwnSession.WithProof(
        "SELECT position, last_zxid, checksum, body FROM log ORDER BY position DESC LIMIT 1");

    // Another silo may end the pause earlier, with its skip.
    private static readonly TimeSpan _pauseStep = TimeSpan.FromMilliseconds(100);

    // All connections share it, so that one pause is enough.
    private volatile Meeting? _meeting;

    /// <inheritdoc cref="IFailoverHistory.ReadGapsAsync" path="/summary"/>
    public static async ValueTask<IReadOnlyList<FailoverGap>> ReadGapsAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(connection, OwnSession.WithProof("SELECT failover_gaps FROM log_state"));
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        OwnSession.Check(connection, reader);
        long[] zxids = reader.IsDBNull(0) ? throw MissingState() : reader.GetFieldValue<long[]>(0);
        return [.. zxids.Chunk(2).Select(static pair => new FailoverGap(pair[0], pair[1]))];
    }

    /// <summary>Stores that the present state of the log is still current.</summary>
    public static async ValueTask<bool> StoreTimeAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(connection, StoreTimeText);
        command.Parameters.Add(Time(DateTimeOffset.UtcNow));
        return await command.ExecuteNonQueryAsync(cancellationToken) == 1;
    }

    /// <summary>Stores the present server, and lets a session append. If another server was stored, it skips epochs.</summary>
    /// <param name="connection">A connection without a transaction.</param>
    /// <exception cref="NpgsqlException">The database is unavailable.</exception>
    public void Run(NpgsqlConnection connection)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (TryMark(connection))
                return;
            var state = ReadState(connection);
            long timeline = ReadTimeline(connection, state);
            if (state.Server.Length == 0 && !state.DiffersFrom(timeline))
                StoreFirst(connection, state, timeline);
            else if (PauseUnlessAdopted(connection, state))
                TrySkip(connection, state, timeline, ReadLastRow(connection), applied: 0);
        }
        throw new NpgsqlException("cannot skip epochs on the new server, because other silos keep appending");
    }

    /// <summary>Skips above the zxids that a silo has applied, if the ordinary skip may stay below them.</summary>
    /// <remarks>The ordinary skip orders two successors of one state. But a standby that was far behind skips many epochs, and a
    /// more current standby that is promoted soon afterwards skips few. Only the silos that have used the first standby know its
    /// zxids, and they exit when they meet the second. So each of them stores that knowledge before it exits.</remarks>
    /// <param name="connection">A connection without a transaction.</param>
    /// <param name="applied">The last zxid that the silo has applied.</param>
    /// <exception cref="NpgsqlException">The database is unavailable.</exception>
    public static void SkipAbove(NpgsqlConnection connection, long applied)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var state = ReadState(connection);
            var last = ReadLastRow(connection);
            bool isSkipAhead = state.Server != state.Present && Zxid.EpochOf(applied) == Zxid.EpochOf(last.Tail.LastZxid);
            if (applied <= last.Tail.LastZxid || isSkipAhead)
                return;
            TrySkip(connection, state, ReadTimeline(connection, state), last, applied);
        }
    }

    private static bool TryMark(NpgsqlConnection connection)
    {
        using var command = CreateCommand(connection, MarkText);
        return command.ExecuteScalar() is not null;
    }

    private static StoredState ReadState(NpgsqlConnection connection)
    {
        using var command = CreateCommand(connection, _stateText);
        using var reader = command.ExecuteReader();
        reader.Read();
        OwnSession.Check(connection, reader);
        if (reader.IsDBNull(0))
            throw MissingState();
        return new StoredState(
            reader.GetString(0), reader.GetString(1), reader.GetInt64(2), reader.GetFieldValue<DateTimeOffset?>(3));
    }

    private static long ReadTimeline(NpgsqlConnection connection, StoredState state) =>
        PostgresTimeline.ReadAsync(connection, blocks: true).GetAwaiter().GetResult() ?? state.Timeline;

    private static void StoreFirst(NpgsqlConnection connection, StoredState state, long timeline)
    {
        using var command = CreateUpdate(connection, StoreFirstText, state, timeline, DateTimeOffset.UtcNow);
        command.ExecuteNonQuery();
    }

    private static void TrySkip(
        NpgsqlConnection connection, StoredState state, long timeline, (LogTail Tail, DateTimeOffset? Written) last, long applied)
    {
        var (tail, written) = last;
        var now = DateTimeOffset.UtcNow;
        long epoch = (long)Zxid.EpochOf(Math.Max(tail.LastZxid, applied)) + EpochSkip.Count(state.ServedAt, written, now);
        // A log without a stored server has skipped epochs by its timelines, and may have done so in the lost rows.
        if (state.DiffersFrom(timeline) && state.Server.Length == 0)
            epoch += EpochSkip.CountForTimelines(state.Timeline, timeline);
        if (epoch >= int.MaxValue)
            throw new NpgsqlException($"no epoch is left after zxid 0x{tail.LastZxid:x}. Check the clock of this machine");
        var row = EpochRow.SkipTo(tail, Zxid.FirstOf((int)epoch), now);
        using var command = CreateUpdate(connection, SkipText, state, timeline, now);
        command.Parameters.Add(PostgresValues.Number(row.Position));
        command.Parameters.Add(PostgresValues.Number(row.LastZxid));
        command.Parameters.Add(PostgresValues.Checksum(row.Checksum));
        command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = row.Body.ToArray() });
        command.Parameters.Add(PostgresValues.Number(tail.LastZxid));
        command.ExecuteNonQuery();
    }

    private static (LogTail Tail, DateTimeOffset? Written) ReadLastRow(NpgsqlConnection connection)
    {
        using var command = CreateCommand(connection, _lastRowText);
        using var reader = command.ExecuteReader();
        reader.Read();
        OwnSession.Check(connection, reader);
        return LogQueries.TailOf(reader) is { } tail ? (tail, TimeOf(reader.GetFieldValue<byte[]>(3))) : default;
    }

    private static DateTimeOffset? TimeOf(byte[] body)
    {
        try
        {
            var entries = new BatchReader(body);
            return entries.TryRead(out var entry) ? DateTimeOffset.FromUnixTimeMilliseconds(entry.Header.Time) : null;
        }
        catch (Exception failure) when (failure is MalformedRecordException or ArgumentException)
        {
            // The silo reports a damaged row when it applies it. Without its time, the skip is only larger.
            return null;
        }
    }

    private static NpgsqlCommand CreateUpdate(
        NpgsqlConnection connection, string text, StoredState state, long timeline, DateTimeOffset now)
    {
        var command = CreateCommand(connection, text);
        command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = state.Server });
        command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = state.Present });
        command.Parameters.Add(PostgresValues.Number(timeline));
        command.Parameters.Add(Time(now));
        return command;
    }

    private static NpgsqlCommand CreateCommand(NpgsqlConnection connection, string text) =>
        new(text, connection) { CommandTimeout = PostgresConnections.QuickSeconds };

    private static NpgsqlParameter<DateTimeOffset> Time(DateTimeOffset time) =>
        new() { TypedValue = time, NpgsqlDbType = NpgsqlDbType.TimestampTz };

    private static LogCorruptException MissingState() => new("the row of the table log_state is missing");

    // Returns false if another silo has skipped meanwhile.
    private bool PauseUnlessAdopted(NpgsqlConnection connection, StoredState state)
    {
        var meeting = _meeting;
        if (meeting?.Server != state.Present)
            _meeting = meeting = new Meeting(state.Present, Stopwatch.GetTimestamp());
        while (state.Server != state.Present)
        {
            if (Stopwatch.GetElapsedTime(meeting.Began) >= EpochSkip.Pause)
                return true;
            if (closing.WaitHandle.WaitOne(_pauseStep))
                throw new NpgsqlException("the silo has closed its connections");
            if (ReadState(connection) != state)
                return false;
        }
        return false;
    }

    // The server is empty until a silo stores it.
    private sealed record StoredState(string Server, string Present, long Timeline, DateTimeOffset? ServedAt)
    {
        public bool DiffersFrom(long timeline) => Timeline != UnknownTimeline && Timeline != timeline;
    }

    private sealed record Meeting(string Server, long Began);
}
