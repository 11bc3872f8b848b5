using System.Globalization;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>The work of the database, by its own statistics.</summary>
[Trait("Length", "long")]
public sealed class PostgresCostTests : AdministeredDatabaseTest
{
    [Theory]
    [InlineData(false, 300_000)]
    [InlineData(true, 1 << 19)]
    [InlineData(false, (1 << 20) + 1)]
    public async Task Silo_that_catches_up_reads_each_body_once(bool takesLock, int length)
    {
        const int rows = 12;
        var tail = await Database.Log.AppendRowsAsync(default, rows, length);
        var turns = Database.Log.AppendLock;

        for (LogTail applied = default; applied != tail;)
        {
            var range = takesLock ? (await turns.TakeAsync(applied)).Missed : await turns.ReadNextAsync(applied);
            await turns.ReleaseAsync();
            applied = range.Rows[^1].AsTail();
            Assert.Equal(applied == tail, range.ReachesTail);
        }

        // A large value is stored in chunks.
        Assert.Equal(0, await CountAsync(
            """
            SELECT idx_tup_fetch - n_tup_ins FROM pg_stat_all_tables JOIN pg_class ON reltoastrelid = relid
            WHERE oid = 'cluster.log'::regclass AND n_tup_ins > 0
            """));
    }

    [Fact]
    public async Task Plans_for_a_short_log_do_not_scan_a_longer_one()
    {
        const int rows = 100;
        var tail = await Database.Log.AppendRowsAsync(default, 2);
        await Server.QueryAsync("ALTER TABLE cluster.log SET (autovacuum_enabled = off)", "ANALYZE cluster.log");

        for (int row = 0; row < rows; row++)
        {
            var before = tail;
            tail = await Database.Log.AppendRowsAsync(tail, 1);
            Assert.Single((await Database.Log.AppendLock.ReadNextAsync(before)).Rows);
            Assert.Single(await Database.Log.ReadAllAsync(before));
            Assert.Equal(tail, await Database.Log.ReadTailAsync(default));
        }

        long read = await CountAsync("SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 'log'");
        Assert.InRange(read, rows, 20 * rows);
    }

    // Sessions report their statistics when they end.
    private async Task<long> CountAsync(string query)
    {
        await EndSessionsAsync();
        return long.Parse(await Server.QueryAsync(query), CultureInfo.InvariantCulture);
    }
}
