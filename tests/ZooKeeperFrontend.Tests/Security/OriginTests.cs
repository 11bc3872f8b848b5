using Coordination.Engine.Checkpoint;
using Coordination.Engine.Requests;
using Coordination.Server;
using Coordination.Server.History;
using Coordination.Server.Memory;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.Postgres;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The address and identities of a connection in the log.</summary>
public sealed class OriginTests
{
    [SiloFact(Timeout = 180_000)]
    public async Task Log_names_the_client_of_each_write()
    {
        var changes = await WriteAndReadHistoryAsync([]);
        Assert.Equal(
            ["Deleted /lock 127.0.0.1 digest:bob", "Created /after 127.0.0.1 digest:bob", "Created /lock 127.0.0.1 "],
            changes.Select(change => $"{change.Operation} {change.Path} {change.Origin!.Address} "
                + string.Join(',', change.Origin.Identities)));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Log_names_no_client_below_level_5() => Assert.Equal(
        [null, null, null], (await WriteAndReadHistoryAsync(["--format-level", "4"])).Select(change => change.Origin));

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task History_of_a_cluster_follows_a_session_between_silos()
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 2, Lease = TimeSpan.FromSeconds(20) });
        await using var first = await cluster.ConnectAsync(0);
        await first.AuthenticateAsync("digest", "alice:secret");
        await first.CreateAsync("/x", [1]);
        await using var second = await cluster.MoveAsync(first, 1);
        await second.AuthenticateAsync("digest", "bob:secret");
        await second.DeleteAsync("/x");

        await using var database = await PostgresDatabase.OpenAsync(
            cluster.Database.ConnectionString, cluster.Name, Genesis.State, Genesis.Znodes(), default);
        var changes = await ReadHistoryAsync(database, first.SessionId);
        Assert.Equal(["digest:bob", "digest:alice"], changes.Select(change => string.Join(',', change.Origin!.Identities)));
        Assert.Equal([1], changes[0].Before.Bytes);
    }

    private static async Task<PastChange[]> WriteAndReadHistoryAsync(string[] arguments)
    {
        SkipException.ThrowIf(OperatingSystem.IsWindows(), "needs SIGTERM");
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = arguments });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/lock", null, CreateMode.Ephemeral);
        await client.AuthenticateAsync("digest", "bob:secret");
        await client.CreateAsync("/after", null);
        await client.CloseSessionAsync();
        Assert.Equal(0, await silo.TerminateAsync(TimeSpan.FromSeconds(60)));

        await using var folder = DataFolder.Open(silo.DataDirectory, Genesis.State, Genesis.Znodes());
        return await ReadHistoryAsync(folder, client.SessionId);
    }

    private static async Task<PastChange[]> ReadHistoryAsync(IDataStore store, long sessionId)
    {
        var replica = await ReplicaLoader.LoadAsync(Guid.NewGuid(), store.Log, store.Checkpoint, null, default);
        using var history = new ChangeHistory(store.Log, replica, new LogReadRoom(static () => 1 << 30), new HistoryLimits());
        var page = await history.ReadAsync(new HistoryQuery("/", Caller.Service.Identities) { IsRecursive = true }, default);
        return [.. page.Changes.Where(change => change.SessionId == sessionId)];
    }
}
