namespace Coordination.Cluster.Tests;

/// <summary><c>database recover</c>, after a restore of PostgreSQL.</summary>
[Trait("Length", "long")]
public sealed class DatabaseRecoveryTests
{
    [Fact]
    public async Task Recovery_ends_sessions_and_raises_zxids_unless_a_silo_runs()
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 1 });
        var (silo, database) = (cluster.Silos[0], cluster.Database);
        string[] recover = ["database", "recover", "--database", database.ConnectionString, "--cluster", cluster.Name];
        await using var holder = await cluster.ConnectAsync(0);
        Assert.True((await holder.CreateAsync("/held", null, CreateMode.Ephemeral)).IsOk);
        Assert.Equal(4, (await ToolRun.RunAsync("", recover)).ExitCode);
        Assert.Contains("has no cluster other", (await ToolRun.RunAsync("", [.. recover[..^1], "other"])).Error);
        Assert.True((await holder.CreateAsync("/kept", null)).IsOk);

        // The backup lists the silo and the session. The next start begins an epoch that the backup lacks.
        await silo.KillAsync();
        await database.StopAsync();
        database.Keep();
        await database.StartAgainAsync();
        await silo.StartAgainAsync();
        await using var later = await cluster.MoveAsync(holder, 0);
        for (int i = 0; i < 20; i++)
            Assert.True((await later.CreateAsync($"/lost-{i}", null)).IsOk);
        await silo.KillAsync();
        await database.StopAsync();
        database.Restore();
        await database.StartAgainAsync();

        var run = await ToolRun.RunAsync("", [.. recover, "--silo-lease", "1", "--wait", "0"]);
        Assert.True(run.ExitCode == 0, run.Error);
        Assert.StartsWith("ended all sessions (0)", (await ToolRun.RunAsync("", [.. recover, "--wait", "0"])).Text);

        await silo.StartAgainAsync();
        await Assert.ThrowsAsync<SessionExpiredException>(() => cluster.MoveAsync(later, 0));
        await using var next = await cluster.ConnectAsync(0);
        Assert.Equal(["kept", "zookeeper"], (await next.GetChildrenAsync("/")).Value.Order());
        // Each of the two runs and the start add an epoch anyway. A service may have lost many more.
        Assert.InRange(next.LastZxidSeen >> 32, (later.LastZxidSeen >> 32) + 100, int.MaxValue);
        await next.WatchTreeFromAsync(1, "/", later.LastZxidSeen);
        Assert.Equal(ToldUpdateKind.HistoryLost, (await Wait.ForAsync(next.Updates.ReadAsync().AsTask())).Kind);
    }
}
