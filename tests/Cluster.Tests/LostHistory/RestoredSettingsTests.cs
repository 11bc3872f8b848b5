using Coordination.Client;

namespace Coordination.Cluster.Tests.LostHistory;

/// <summary>PostgreSQL returns to a copy of its files, which has the same timeline.</summary>
[Trait("Length", "long")]
public sealed class RestoredSettingsTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Live_configuration_forgets_what_a_restore_has_lost(bool recovers)
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 1 });
        var (silo, database) = (cluster.Silos[0], cluster.Database);
        await using (var first = await cluster.ConnectAsync(0))
        {
            foreach (string path in (string[])["/conf", "/conf/exports", "/conf/exports/orders", "/conf/exports/orders/table"])
                Assert.True((await first.CreateAsync(path, path.EndsWith("table") ? "old"u8.ToArray() : null)).IsOk);
        }
        await WithoutServiceAsync(database.Keep);
        await silo.StartAgainAsync();
        await using var scheduler = await ExportScheduler.StartAsync(cluster, usesOrleans: false, new());
        long lost = (await scheduler.Client.SetDataAsync("/conf/exports/orders/table", "new")).Mzxid;
        await Wait.UntilAsync(() => scheduler.Entries == "orders=new");

        await WithoutServiceAsync(database.Restore);
        string[] recover = ["database", "recover", "--database", database.ConnectionString, "--cluster", cluster.Name];
        if (recovers)
            Assert.Equal(0, (await ToolRun.RunAsync("", [.. recover, "--silo-lease", "1", "--wait", "0"])).ExitCode);
        await silo.StartAgainAsync();
        // Without the command, these writes get the lost zxids, so that no stream can report the loss.
        await using var writer = await cluster.ConnectAsync(0);
        while (writer.LastZxidSeen < lost + 100)
            Assert.True((await writer.SetDataAsync("/", [])).IsOk);

        await Wait.UntilAsync(() => scheduler.Entries == "orders=old");

        async Task WithoutServiceAsync(Action change)
        {
            await silo.KillAsync();
            await database.StopAsync();
            change();
            await database.StartAgainAsync();
        }
    }
}
