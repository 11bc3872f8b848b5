using Coordination.Engine.Checkpoint;
using Coordination.Engine.Requests;
using Coordination.Replication;
using Coordination.Replication.History;
using Coordination.Storage;

namespace Coordination.Gateway.Tests.Security;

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

    private static async Task<PastChange[]> WriteAndReadHistoryAsync(string[] arguments)
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = arguments });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/lock", null, CreateMode.Ephemeral);
        await client.AuthenticateAsync("digest", "bob:secret");
        await client.CreateAsync("/after", null);
        await client.CloseSessionAsync();
        Assert.Equal(0, await silo.TerminateAsync(TimeSpan.FromSeconds(60)));

        await using var folder = DataFolder.Open(silo.DataDirectory, Genesis.State, Genesis.Znodes());
        var replica = await ReplicaLoader.LoadAsync(Guid.NewGuid(), folder.Log, folder.Checkpoint, null, default);
        using var history = new ChangeHistory(folder.Log, replica);
        var page = await history.ReadAsync(new HistoryQuery("/", Caller.Service.Identities) { IsRecursive = true }, default);
        return [.. page.Changes.Where(change => change.SessionId == client.SessionId)];
    }
}
