using System.Diagnostics;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Grains.Setup;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Orleans;
using Orleans.Core.Internal;
using Orleans.Runtime;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Server.Tests.Sessions;

/// <summary>What Orleans clients can do with their own sessions and those of others.</summary>
public sealed class GatewayClientTests : IAsyncLifetime
{
    private static readonly SessionOpening _opening =
        new(10_000, Credentials: [new Credential("digest", "alice:secret"u8.ToArray())]);

    private readonly TempFolder _folder = new();
    private SiloInProcess _silo = null!;
    private GatewayClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(_folder.Path);
        _client = await GatewayClient.ConnectAsync(_silo);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Session_of_another_client_cannot_be_kept_alive_or_closed()
    {
        var ticket = await _client.Session(1).OpenAsync(_opening);
        await using var other = await GatewayClient.ConnectAsync(_silo);
        Assert.False(await other.Session(1).PingAsync(ticket.AttachZxid));
        await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => other.Session(1).CloseAsync(ticket.AttachZxid));
        await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => other.Session(1).ExpireAsync(ticket.AttachZxid));
        await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => other.Session(1).CloseAsync(_silo.Replica.LastZxid + 1));
        Assert.Null(await other.Session(1).AttachAsync(new byte[16], _opening));

        // Like released clients, which send only the attachment.
        Assert.True(await _client.Session(1).PingAsync(ticket.AttachZxid));
        await _client.Session(1).CloseAsync(ticket.AttachZxid);
        Assert.Empty(_silo.Replica.State.Sessions);
    }

    [Fact]
    public async Task Session_of_a_zookeeper_client_is_closed_by_the_silos_alone()
    {
        var ticket = await _silo.Sessions.OpenAsync(1, new SessionOpening(10_000, _silo.Replica.Identity));
        Assert.False(await _client.Session(1).PingAsync(ticket.AttachZxid));
        await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => _client.Session(1).CloseAsync(ticket.AttachZxid));
        await _silo.Sessions.CloseAsync(1, ticket.AttachZxid);
        Assert.Empty(_silo.Replica.State.Sessions);
    }

    [Fact]
    public async Task Ticket_handed_to_another_client_is_as_good_there()
    {
        var session = await GrainSession.OpenAsync(_client.Grains, 1, _opening);
        var acl = new Acl(Permissions.All, session.Ticket.Identities[0]);
        await session.Znode("/hers").CreateAsync(new ZnodeCreation([1], Acl: [acl]));
        await using var other = await GatewayClient.ConnectAsync(_silo);
        var there = new GrainSession(other.Grains, session.Ticket);
        Assert.True(await there.KeepAliveAsync());
        Assert.Equal(session.Ticket.AttachZxid, there.Ticket.AttachZxid);
        Assert.Equal([1], (await there.Znode("/hers").GetAsync()).Data);
        await there.CloseAsync();
        Assert.False(await session.KeepAliveAsync());
    }

    [Fact]
    public async Task Released_client_attaches_its_session_again_after_a_restart()
    {
        var ticket = await _client.Session(1).OpenAsync(_opening);
        await _client.Znode("/e").CreateAsync(new ZnodeCreation([1], CreateMode.Ephemeral), ticket);
        await _client.DisposeAsync();
        await _silo.DisposeAsync();
        _silo = await SiloInProcess.StartAsync(_folder.Path);
        _client = await GatewayClient.ConnectAsync(_silo);
        Assert.False(await _client.Session(1).PingAsync(ticket.AttachZxid));
        ticket = (await _client.Session(1).AttachAsync(ticket.Password, _opening))!;
        Assert.True(await _client.Session(1).PingAsync(ticket.AttachZxid));
        await _client.Znode("/e").SetAsync([2], ticket: ticket);
        await _client.Session(1).CloseAsync(ticket.AttachZxid);
        Assert.Null(await _client.Znode("/e").ExistsAsync());
    }

    [Fact]
    public async Task Client_cannot_manage_silos_and_grains()
    {
        await _client.Session(1).OpenAsync(_opening);
        var management = _client.Grains.GetGrain<IManagementGrain>(0);
        Func<Task>[] calls =
        [
            () => management.GetDetailedGrainStatistics(), () => management.ForceActivationCollection(TimeSpan.Zero),
            () => management.GetGrainCallFrequencies(), () => management.GetActiveGrains(GrainType.Create("session")).AsTask(),
            () => _client.Session(1).AsReference<IGrainManagementExtension>().DeactivateOnIdle().AsTask(),
            () => _client.Session(1).AsReference<IRemindable>().ReceiveReminder("backstop", default),
            () => _client.Grains.GetGrain<ILogWriterGrain>(0).AnswerAsync([]),
        ];
        foreach (var call in calls)
            Assert.Contains("Clients may not call", (await Assert.ThrowsAsync<UnauthorizedAccessException>(call)).Message);
        Assert.Single(await management.GetHosts());
        Assert.NotNull(await management.GetActivationAddress(_client.Session(1)));
    }

    [Fact]
    public async Task Full_tree_paces_the_sessions_of_clients()
    {
        _silo.Pipeline.HasRoomToGrow = false;
        long began = Stopwatch.GetTimestamp();

        await Task.WhenAll(Enumerable.Range(100, 400).Select(id => _client.Session(id).OpenAsync(_opening)));

        // 200 pass at once, and 200 each second.
        Assert.True(Stopwatch.GetElapsedTime(began) > TimeSpan.FromMilliseconds(950));
    }

    [Fact]
    public async Task Full_tree_adds_no_counter()
    {
        var sequencer = _client.Grains.GetGrain<ISequencerGrain>(0);
        await sequencer.TakeAsync("known", 1);
        _silo.Pipeline.HasRoomToGrow = false;

        Assert.Equal(1, (await sequencer.TakeAsync("known", 1)).First);
        await ZnodeAssert.FailsAsync(ErrorCode.SystemError, () => sequencer.TakeAsync("new", 1));
    }

    [Fact]
    public async Task Client_is_held_to_the_rules_of_the_client_port()
    {
        using var folder = new TempFolder();
        var settings = new SiloSettings
        {
            Grains = new GrainOptions { EnforcedSchemes = new HashSet<string> { "digest" }, MaxRequestLength = 100 },
        };
        await using var silo = await SiloInProcess.StartAsync(folder.Path, settings);
        await ZnodeAssert.FailsAsync(ErrorCode.SessionClosedRequireSaslAuth, () => silo.Znode("/").GetAsync());
        var nobody = await silo.OpenSessionAsync(1);
        await ZnodeAssert.FailsAsync(ErrorCode.SessionClosedRequireSaslAuth, () => silo.Znode("/").GetAsync(nobody));
        var alice = await silo.Session(2).OpenAsync(_opening);
        // Without their data, the frames of this create and this set have 49 and 22 bytes.
        await silo.Znode("/a").CreateAsync(new ZnodeCreation(new byte[51]), alice);
        await silo.Znode("/a").SetAsync(new byte[78], -1, alice);
        await ZnodeAssert.FailsAsync(ErrorCode.BadArguments, () => silo.Znode("/a").SetAsync(new byte[79], -1, alice));
        await ZnodeAssert.FailsAsync(ErrorCode.BadArguments, () => silo.Znode("/b").CreateAsync(new(new byte[52]), alice));
        await ZnodeAssert.FailsAsync(ErrorCode.BadArguments, () => silo.Znode($"/{new string('p', 90)}").GetAsync(alice));
        var sets = Enumerable.Repeat(ZnodeOperation.Set("/a", null), 4).ToArray();
        await ZnodeAssert.FailsAsync(ErrorCode.BadArguments, () => silo.Grains.GetGrain<IMultiGrain>(0).CommitAsync(sets, alice));
    }
}
