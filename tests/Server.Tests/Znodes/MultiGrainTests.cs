using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using static Coordination.Grains.Messages.ZnodeOperation;

namespace Coordination.Server.Tests.Znodes;

public sealed class MultiGrainTests
{
    [Fact]
    public async Task Multi_applies_all_operations_or_names_the_one_that_fails()
    {
        using var folder = new TempFolder();
        await using var silo = await SiloInProcess.StartAsync(folder.Path);
        await using var client = await GatewayClient.ConnectAsync(silo);
        var session = await GrainSession.OpenAsync(client.Grains, 1, new SessionOpening(40_000));
        var held = await session.Znode("/lock").CreateAsync(new ZnodeCreation(null, CreateMode.Ephemeral));

        var multi = await session.CommitAsync(
            CheckHeld("/lock", held.Zxid), Create("/a", new([1])), Create("/a/s-", new(null, CreateMode.EphemeralSequential)),
            Check("/a", 0), Set("/a", [2], 0), Delete("/lock"));

        Assert.Equal(["/lock", "/a", "/a/s-0000000000", "/a", "/a", "/lock"], multi.Results.Select(static result => result.Path));
        Assert.Equal([null, null, null, null, multi.Zxid, null], multi.Results.Select(static result => result.Stat?.Mzxid));
        Assert.Equal(multi.Zxid, session.Ticket.Seen);
        await session.Znode("/lock").CreateAsync(new ZnodeCreation(null));
        var failure = await Assert.ThrowsAsync<ZnodeException>(
            () => session.CommitAsync(Set("/a", [3]), CheckHeld("/lock", held.Zxid)));
        Assert.Equal((ErrorCode.NoNode, "/lock", 1), (failure.Code, failure.Path, failure.FailedOperation));
        Assert.Equal([2], (await session.Znode("/a").GetAsync()).Data);
        await ZnodeAssert.FailsAsync(ErrorCode.BadArguments, () => session.CommitAsync(Set("/a", [3]), null!));
        await ZnodeAssert.FailsAsync(ErrorCode.BadArguments, () => session.CommitAsync(Create("/a/\u0001", new(null))));
        Assert.Empty((await session.CommitAsync()).Results);
    }

    [Fact]
    public async Task Route_needs_the_password_of_the_session()
    {
        using var folder = new TempFolder();
        await using var silo = await SiloInProcess.StartAsync(folder.Path);
        var ticket = await silo.OpenSessionAsync(1);
        var (route, forged) = (silo.Grains.GetGrain<ISessionRouteGrain>(7), ticket with { Password = new byte[16] });

        Assert.NotNull(await route.PingAsync(forged));
        Assert.Null(await route.AttachAsync(1, forged.Password, new SessionOpening(10_000)));
        await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => route.CloseAsync(forged));

        Assert.Null(await route.PingAsync(ticket));
        await route.CloseAsync(ticket);
        Assert.Empty(silo.Replica.State.Sessions);
    }
}
