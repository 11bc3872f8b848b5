using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Server.Sessions;
using Coordination.Storage.Backups;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>Imports into a PostgreSQL database.</summary>
[Trait("Length", "long")]
public sealed class DatabaseTests
{
    private const string Cluster = "imported";
    private const long Returning = 0x100_0000_0001;
    private const long Silent = 0x100_0000_0002;

    [Fact]
    public async Task Cluster_serves_the_imported_sessions_until_they_expire()
    {
        using var files = new ServerFiles();
        var server = new ModelServer();
        server.OpenSession(Returning, 40_000);
        server.OpenSession(Silent, 1000);
        server.Create("/a", "data");
        server.Create("/a/returning", owner: Returning);
        server.Create("/a/silent", owner: Silent);
        files.WriteSnapshot(server);
        files.WriteLog(server.Transactions);

        var database = await PostgresServer.StartAsync();
        var folders = new ZooKeeperFolders([ServerFolder.Open(files.Path, null)]);
        using (var state = folders.LoadLatest(default))
            await DatabaseRestore.RunAsync(database.ConnectionString, Cluster, new ServerImport(folders, state, DateTimeOffset.UtcNow).Content, default);
        await using var silos = await PostgresCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 1, Name = Cluster }, database);
        await using var client = await RawZooKeeperClient.ConnectAsync(silos.EndPoints[0], new ConnectParameters
        {
            SessionId = Returning,
            Password = ZooKeeperPassword.Of(Returning),
            LastZxidSeen = server.Zxid,
        });
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.Equal("data"u8.ToArray(), (await client.GetDataAsync("/a")).Value.Data);
        await Wait.UntilAsync(async () => !(await client.ExistsAsync("/a/silent")).IsOk);
        Assert.Equal(["returning"], (await client.GetChildrenAsync("/a")).Value);
    }
}
