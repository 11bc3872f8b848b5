using System.Diagnostics;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Makes sure that the synchronous standbys have a row before this silo applies it.</summary>
/// <remarks>If a commit is interrupted while it waits for a standby, or the primary restarts, every session can see the row
/// although no standby has it. A reader cannot tell such a row from any other, however long it waits. So it needs a notice of the
/// appender, who sends one only after a complete commit, or a later commit of its own.</remarks>
/// <param name="pool">The connection for these commits.</param>
internal sealed class StandbyConfirmation(PostgresPool pool)
{
    // The row lock is a write, so its commit waits until the standbys have everything before it. The lock conflicts with itself,
    // so repeated attempts do not accumulate waiting commits, but it does not conflict with the lock of the next append.
    private const string ConfirmText =
        $"SELECT true FROM log WHERE position = $1 AND checksum = $2 AND {DurableCommit.Condition} FOR NO KEY UPDATE";

    private readonly Lock _gate = new();
    // A restore cannot make it wrong, because later rows have higher zxids than all that were lost.
    private long _confirmedZxid;
    private long _commitTicks;
    private volatile bool _isRequired;

    /// <summary>Whether the primary had a synchronous standby at the last read of the tail.</summary>
    public bool IsRequired => _isRequired;

    /// <summary>How long a confirmation takes, judged by the last commit of this silo.</summary>
    public TimeSpan Duration => TimeSpan.FromTicks(Volatile.Read(ref _commitTicks));

    public void Observe(SessionFacts facts) => _isRequired = facts.HasSynchronousStandby;

    /// <summary>Notes that a commit with this zxid has completed.</summary>
    public void Note(long zxid)
    {
        lock (_gate)
            _confirmedZxid = Math.Max(_confirmedZxid, zxid);
    }

    /// <summary>Notes a commit of this silo, which began at a timestamp.</summary>
    public void NoteOwn(long zxid, long began)
    {
        Note(zxid);
        Volatile.Write(ref _commitTicks, Stopwatch.GetElapsedTime(began).Ticks);
    }

    public bool Covers(long zxid) => zxid <= Volatile.Read(ref _confirmedZxid);

    /// <summary>Returns when a row that was read, and all rows before it, are on the synchronous standbys.</summary>
    /// <exception cref="LogUnavailableException">The standbys may lack the row.</exception>
    public async ValueTask RequireAsync(LogTail row, CancellationToken cancellationToken)
    {
        string failing = $"cannot confirm that a synchronous standby has row {row.Position}";
        if (Covers(row.LastZxid))
            return;
        // Another caller may confirm the row while this one waits for the connection.
        bool isThere = await pool.RunAsync(
            failing,
            async connection => Covers(row.LastZxid) || await TryCommitAsync(connection, row, cancellationToken),
            cancellationToken);
        if (!isThere)
            throw new LogUnavailableException($"{failing}: the row was trimmed or replaced");
    }

    /// <summary>Confirms a row with a commit.</summary>
    /// <returns>False if the row is missing.</returns>
    /// <exception cref="NpgsqlException">The statement failed, or its wait was interrupted.</exception>
    public async ValueTask<bool> TryCommitAsync(NpgsqlConnection connection, LogTail row, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(ConfirmText, connection);
        command.Parameters.Add(PostgresValues.Number(row.Position));
        command.Parameters.Add(PostgresValues.Checksum(row.Checksum));
        using var warnings = new CommitWarnings(connection);
        long began = Stopwatch.GetTimestamp();
        bool isThere = await command.ExecuteScalarAsync(cancellationToken) is true;
        warnings.ThrowIfAny();
        if (isThere)
            NoteOwn(row.LastZxid, began);
        return isThere;
    }
}
