using Coordination.Hosting.Options;
using Coordination.Inspection.Diagnosing;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Checkpoints;
using Coordination.Storage;
using Coordination.Storage.Postgres;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds settings and states of PostgreSQL that harm the cluster.</summary>
internal sealed class DatabaseChecks(
    PostgresDatabase database, SiloOptions options, CheckpointOptions checkpoint, BackgroundTasks tasks, TimeProvider time)
    : IChecks
{
    // The highest autovacuum_freeze_max_age. PostgreSQL's own warnings begin about 100 million transactions later.
    private const int MaxAge = 2_000_000_000;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(10);
    // After a failure, and while the database is read-only, so that the findings end soon after the fault.
    private static readonly TimeSpan _shortInterval = TimeSpan.FromSeconds(1);

    private readonly VacuumWatch _vacuum = new(checkpoint.LogRetention, time);
    private volatile Finding[] _findings = [];

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("database check");
        while (true)
        {
            task.Progressed(_interval);
            var pause = _shortInterval;
            try
            {
                var state = await database.ExamineAsync(cancellationToken);
                var delay = _vacuum.Observe(state);
                _findings = [.. FindSettings(state), .. FindVacuum(state, delay)];
                pause = state.IsReadOnly ? _shortInterval : _interval;
                task.Succeeded();
            }
            catch (LogUnavailableException e)
            {
                task.Failed(e);
            }
            await Task.Delay(pause, time, cancellationToken);
        }
    }

    public IEnumerable<Finding> Find(string address) => _findings;

    private static IEnumerable<Finding> FindVacuum(DatabaseState state, VacuumDelay? delay)
    {
        if (delay is not null)
        {
            yield return Finding.Warning(
                Causes.BlockedVacuum, $"Vacuum is held back by {LogText.Of(delay.Cause)}, so the tables grow with each write.",
                $"In {Duration(delay.Duration)}, the table of the log has grown by {Megabytes(delay.GrownBytes)} "
                + $"to {Megabytes(state.LogBytes)}.",
                "End the transaction, on the standby if one is named, drop the unused slot, or turn autovacuum on. "
                + "pg_stat_activity, pg_prepared_xacts and pg_replication_slots have the details.");
        }
        if (state.Holders.OldestDatabase is { Age: > MaxAge } overdue)
        {
            yield return Finding.Warning(
                Causes.BlockedVacuum,
                $"The database {LogText.Of(overdue.Name)} is near a wraparound, at which PostgreSQL rejects all writes.",
                $"Fewer than {Count(int.MaxValue - overdue.Age)} transactions are left.",
                "End old transactions, drop unused replication slots, and run VACUUM in that database.");
        }
    }

    private IEnumerable<Finding> FindSettings(DatabaseState state)
    {
        if (state.LossySettings.Length > 0 && !options[KnownOptions.DatabaseAssumeDurable])
        {
            yield return Finding.Warning(
                Causes.UnsafeDatabase, "The database can lose acknowledged writes in a crash, and no silo can start.",
                $"It reports {state.LossySettings}.",
                "Turn the setting on, and run sync on the database's machine. For a managed service that is durable nevertheless, "
                + "set --database-assume-durable.");
        }
        if (state.UnsafeSettings.Length > 0)
        {
            yield return Finding.Warning(
                Causes.UnsafeDatabase, "A setting of the database can lose data, or let a paused silo block the others.",
                $"It reports {state.UnsafeSettings}.", "Restore PostgreSQL's default.");
        }
        if (state.OnlyAsynchronousStandbys > 0 && !options[KnownOptions.DatabaseAssumeDurable])
        {
            yield return Finding.Warning(
                Causes.UnsafeDatabase, "No standby of the database is synchronous, so a failover can lose acknowledged writes.",
                $"It reports {Count(state.OnlyAsynchronousStandbys)} in pg_stat_replication, and no synchronous_standby_names.",
                "Set synchronous_standby_names, or Patroni's synchronous_mode. For a managed service that replicates its storage "
                + "synchronously, set --database-assume-durable.");
        }
        if (state.IsReadOnly)
        {
            yield return Finding.Critical(
                Causes.LogNotWritable, "The database is read-only, so writes fail.", "It reports transaction_read_only=on.",
                "Reset default_transaction_read_only; the silos then continue by themselves.");
        }
    }
}
