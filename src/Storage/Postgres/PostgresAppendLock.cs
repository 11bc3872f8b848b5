namespace Coordination.Storage.Postgres;

/// <summary>The append lock of silos that share a PostgreSQL database.</summary>
internal sealed class PostgresAppendLock(PostgresLog log, PostgresAppender appender, StandbyConfirmation confirmation)
    : IAppendLock
{
    private const int MaxRows = 64;

    public async ValueTask<LogRange> ReadNextAsync(LogTail after) =>
        appender.Read(after) is { } range ? await ConfirmAsync(range) : await ReadFromLogAsync(after);

    public async ValueTask<AppendLockGrant> TakeAsync(LogTail after)
    {
        bool isTaken = appender.TryTakeLock(after, out var missed);
        if (missed is { } range)
            return new AppendLockGrant(isTaken, await ConfirmAsync(range));
        // Other silos need not wait while this one reads the log.
        appender.ReleaseLock();
        return new AppendLockGrant(IsAcquired: false, await ReadFromLogAsync(after));
    }

    public ValueTask ReleaseAsync()
    {
        appender.ReleaseLock();
        return ValueTask.CompletedTask;
    }

    private async ValueTask<LogRange> ConfirmAsync(LogRange range)
    {
        if (!appender.HasSynchronousStandby || range.Rows.Count == 0)
            return range;
        try
        {
            await confirmation.RequireAsync(range.Rows[^1].AsTail(), CancellationToken.None);
            return range;
        }
        catch (LogUnavailableException)
        {
            appender.ReleaseLock();
            throw;
        }
    }

    // For a prefix whose rows are missing: this throws if they were trimmed or replaced.
    private ValueTask<LogRange> ReadFromLogAsync(LogTail after) => LogRange.ReadAsync(log, after, MaxRows);
}

/// <summary>The timeouts of the append lock.</summary>
/// <param name="TimeoutMilliseconds">The timeout of waiting for the lock. After it, the silo appends without the lock.</param>
/// <param name="IdleTimeoutMilliseconds">The time after which PostgreSQL takes the lock from a silo that does nothing with
/// it.</param>
internal readonly record struct AppendLockLimits(int TimeoutMilliseconds, int IdleTimeoutMilliseconds)
{
    private const int MinTimeout = 20;
    private const int MaxTimeout = 40;
    private const int IdleTimeout = 100;
    private const int CommitsPerTurn = 3;
    private const int MaxExtension = 1000;

    /// <summary>Creates random timeouts, so that the silos that wait for a paused one do not all stop waiting at once.</summary>
    public static AppendLockLimits ForSilo() => new(Random.Shared.Next(MinTimeout, MaxTimeout + 1), IdleTimeout);

    /// <summary>Extends the timeouts for a server with a synchronous standby.</summary>
    /// <remarks>A silo confirms the missed rows during its turn, which takes as long as a commit. If the other silos stopped waiting
    /// before that, a silo that keeps writing would always be first, and no other could append. So they wait for the confirmation
    /// and the append, and for a third commit as a reserve.</remarks>
    public AppendLockLimits With(TimeSpan commit)
    {
        int extension = (int)Math.Min(CommitsPerTurn * commit.TotalMilliseconds, MaxExtension);
        return new AppendLockLimits(TimeoutMilliseconds + extension, IdleTimeoutMilliseconds + extension);
    }
}
