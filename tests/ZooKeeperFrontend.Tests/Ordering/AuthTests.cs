using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Ordering;

/// <summary>Auth requests among other requests.</summary>
[Collection(OrderingSiloCollection.Name)]
public sealed class AuthTests(OrderingSilo silo)
{
    // In ZooKeeper, the response may overtake those to earlier requests.
    [SiloFact(Timeout = 120_000)]
    public async Task Auth_is_answered_in_order_with_zxid_0()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.Create(1, "/auth-order"),
            Frames.Auth("digest", "anna:secret"),
            Frames.SetData(2, "/auth-order", null),
            Frames.GetData(3, "/auth-order"),
            Frames.Auth("digest", "bert:secret"),
            Frames.GetData(4, "/auth-order"),
            Frames.Auth("digest", "carl:secret"));
        int[] expected = [1, Frames.AuthXid, 2, 3, Frames.AuthXid, 4, Frames.AuthXid];
        foreach (int xid in expected)
        {
            var reply = await wire.ReadReplyAsync();
            Assert.Equal((xid, ErrorCode.Ok), (reply.Xid, reply.Error));
            if (xid != Frames.AuthXid)
                continue;
            Assert.Equal(0, reply.Zxid);
            Assert.Empty(reply.Body);
        }
    }

    [SiloFact(Timeout = 120_000)]
    public async Task Identity_applies_only_to_later_requests()
    {
        await using var owner = await silo.ConnectAsync();
        await owner.AuthenticateAsync("digest", "owner:secret");
        await owner.CreateAsync("/of-owner", [1], acl: AclEntry.CreatorAll);

        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.GetData(1, "/of-owner"),
            Frames.SetData(2, "/of-owner", null),
            Frames.Auth("digest", "owner:secret"),
            Frames.SetData(3, "/of-owner", null),
            Frames.GetData(4, "/of-owner"));
        (int Xid, ErrorCode Error)[] expected =
        [
            (1, ErrorCode.NoAuth), (2, ErrorCode.NoAuth), (Frames.AuthXid, ErrorCode.Ok), (3, ErrorCode.Ok),
            (4, ErrorCode.Ok),
        ];
        foreach (var (xid, error) in expected)
        {
            var reply = await wire.ReadReplyAsync();
            Assert.Equal((xid, error), (reply.Xid, reply.Error));
        }

        await owner.CloseSessionAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task Identities_accumulate_and_end_with_their_connection()
    {
        await using var client = await silo.ConnectAsync();
        foreach (string credentials in (string[])["anna:1", "bert:2", "anna:1"])
            Assert.True((await client.AuthenticateAsync("digest", credentials)).IsOk);
        await client.CreateAsync("/of-both", null, acl: AclEntry.CreatorAll);
        var acl = (await client.GetAclAsync("/of-both")).Value.Entries;
        Assert.Equal(["anna", "bert"], acl.Select(static entry => entry.Id.Split(':')[0]).Order());

        await using var again = await silo.ReattachAsync(client);
        Assert.Equal(ErrorCode.NoAuth, (await again.GetDataAsync("/of-both")).Error);
        Assert.Equal(
            ErrorCode.InvalidAcl, (await again.CreateAsync("/of-nobody", null, acl: AclEntry.CreatorAll)).Error);
        Assert.True((await again.AuthenticateAsync("digest", "bert:2")).IsOk);
        Assert.True((await again.GetDataAsync("/of-both")).IsOk);
        await again.CloseSessionAsync();
    }

    [SiloTheory(Timeout = 120_000)]
    [InlineData("kerberos")]
    [InlineData("")]
    [InlineData("world")]
    [InlineData("super")]
    public async Task Unknown_scheme_closes_the_connection(string scheme)
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.GetData(1, "/"),
            Frames.Auth(scheme, "who:ever"),
            Frames.Create(2, "/after-refused-auth"));
        Assert.Equal(1, (await wire.ReadReplyAsync()).Xid);
        var rejection = await wire.ReadReplyAsync();
        Assert.Equal(
            (Frames.AuthXid, 0L, ErrorCode.AuthFailed), (rejection.Xid, rejection.Zxid, rejection.Error));
        Assert.Empty(rejection.Body);
        await wire.ExpectCloseAsync();
        await using var client = await silo.ConnectAsync();
        Assert.Equal(ErrorCode.NoNode, (await client.ExistsAsync("/after-refused-auth")).Error);
        await client.CloseSessionAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task Session_survives_a_failed_authentication()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/outliving", null, CreateMode.Ephemeral);
        Assert.Equal(ErrorCode.AuthFailed, (await client.AuthenticateAsync("kerberos", "ticket")).Error);
        await client.Ended.WaitAsync(RunningSilo.Soon);
        await using var again = await silo.ReattachAsync(client);
        Assert.Equal(again.SessionId, (await again.ExistsAsync("/outliving")).Value.EphemeralOwner);
        await again.CloseSessionAsync();
    }
}
