using Coordination.Cluster.Tests.Upgrading;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using ClusterOptions = Coordination.Testing.ClusterOptions;
using ErrorCode = Coordination.Protocol.ErrorCode;
using Permissions = Coordination.Protocol.Permissions;

namespace Coordination.Cluster.Tests.Clustering;

[Collection(SharedClusterCollection.Name)]
public sealed class TicketTests(SharedCluster shared)
{
    private const int Paths = 20;

    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);
    private static readonly SessionOpening s_opening =
        new(20_000, Credentials: [new Credential("digest", "alice:secret"u8.ToArray())]);

    [Theory]
    [ClusteredModes]
    public async Task Every_silo_accepts_a_ticket_and_rejects_a_forged_one(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var client = await OrleansClient.ConnectAsync(cluster);
        var ticket = await client.Session(1).OpenAsync(s_opening);
        await CreateAllAsync(client, ticket);
        await ReadAllAsync(client, ticket);
        await ExpectForgedIsRejectedAsync(client, ticket);

        await using var other = await OrleansClient.ConnectAsync(cluster);
        Assert.False(await other.Session(1).PingAsync(ticket.AttachZxid));
        await ExpectRejectedAsync(() => other.Session(1).CloseAsync(ticket.AttachZxid));
        Assert.True(await client.Session(1).PingAsync(ticket.AttachZxid));
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Session_keeps_its_identities_during_an_upgrade() =>
        await UpgradeAsync((await ReleasedVersion.LatestAsync()).SiloThatTakesTurns);

    [Trait("Length", "long")]
    [Fact]
    public Task Session_keeps_its_identities_while_the_format_level_is_raised() => UpgradeAsync(SiloVersion.AtFirstLevel);

    private static async Task UpgradeAsync(SiloVersion older)
    {
        // The session gets no pings while a silo restarts.
        var opening = s_opening with { TimeoutMilliseconds = 120_000 };
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            Version = older,
            Silos = 2,
            Arguments = _ => ["--max-session-timeout", $"{opening.TimeoutMilliseconds}"],
        });
        await using var client = await OrleansClient.ConnectAsync(cluster, OrleansClient.UseShortTimeouts);
        var ticket = await client.Session(1).OpenAsync(opening);
        await CreateAllAsync(client, ticket);
        foreach (var silo in cluster.Silos)
        {
            await silo.TerminateAsync(s_maxWait);
            silo.Version = SiloVersion.Current;
            await silo.StartAgainAsync();
            // Clients of the previous version send only the attachment with a ping.
            await Wait.UntilAsync(
                () => OrleansClient.TryAsync(async () =>
                {
                    if (!await client.Session(1).PingAsync(ticket.AttachZxid))
                    {
                        ticket = await client.Session(1).AttachAsync(ticket.Password, opening)
                            ?? throw new InvalidOperationException("the session has expired");
                    }
                    await ReadAllAsync(client, ticket);
                }),
                s_maxWait, () => "the session's identities are not accepted");
        }
        await ExpectForgedIsRejectedAsync(client, ticket);
        await client.Session(1).CloseAsync(ticket.AttachZxid);
    }

    // Enough znodes that every silo hosts some of their grains.
    private static Task CreateAllAsync(OrleansClient client, SessionTicket ticket) => ForAllAsync(
        client, znode => znode.CreateAsync(new ZnodeCreation([1], Acl: [new Acl(Permissions.All, ticket.Identities[0])]), ticket));

    private static Task ReadAllAsync(OrleansClient client, SessionTicket ticket) =>
        ForAllAsync(client, async znode => Assert.Equal([1], (await znode.GetAsync(ticket)).Data));

    private static Task ExpectForgedIsRejectedAsync(OrleansClient client, SessionTicket ticket)
    {
        var forged = ticket with { Identities = [new Identity("super", "")] };
        return ForAllAsync(client, znode => ExpectRejectedAsync(() => znode.GetAsync(forged)));
    }

    private static Task ForAllAsync(OrleansClient client, Func<IZnodeGrain, Task> call) =>
        Task.WhenAll(Enumerable.Range(0, Paths).Select(i => call(client.Znode($"/hers-{i}"))));

    private static async Task ExpectRejectedAsync(Func<Task> call) =>
        Assert.Equal(ErrorCode.AuthFailed, (await Assert.ThrowsAsync<ZnodeException>(call)).Code);
}
