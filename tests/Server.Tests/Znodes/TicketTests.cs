using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Sessions;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Observers;

namespace Coordination.Server.Tests.Znodes;

/// <summary>Tickets are valid only if a silo of the cluster has issued them.</summary>
public sealed class TicketTests : IAsyncLifetime
{
    private static readonly Identity _alice = DigestIdentity.FromCredentials("alice:secret"u8);
    private static readonly Identity _bob = DigestIdentity.FromCredentials("bob:secret"u8);
    private static readonly Identity _super = new("super", "");
    private static readonly Credential _credential = new("digest", "alice:secret"u8.ToArray());
    private static readonly SessionOpening _asAlice = new(10_000, Credentials: [_credential]);

    private readonly TempFolder _folder = new();
    private SiloInProcess _silo = null!;
    private SessionTicket _ticket = null!;

    private IZnodeGrain Hers => _silo.Znode("/hers");

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(_folder.Path);
        _ticket = await _silo.Session(1).OpenAsync(_asAlice);
        await Hers.CreateAsync(new ZnodeCreation([1], Acl: [new Acl(Permissions.All, new Identity("auth", ""))]), _ticket);
    }

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    public static TheoryData<string> Forgeries => ["super", "super alone", "another", "one more", "signature"];

    [Theory]
    [MemberData(nameof(Forgeries))]
    public async Task Ticket_with_changed_identities_is_rejected(string forgery)
    {
        var forged = Forge(_ticket, forgery);
        var listener = new ZnodeListener();
        var observer = _silo.Grains.CreateObjectReference<IZnodeObserver>(listener);
        Func<Task>[] calls =
        [
            () => Hers.GetAsync(forged), () => Hers.ExistsAsync(forged), () => Hers.FindAsync(forged),
            () => Hers.GetChildrenAsync(forged), () => Hers.GetAclAsync(forged), () => Hers.SetAsync([2], -1, forged),
            () => Hers.SetAclAsync([Acl.Open], -1, forged), () => Hers.ReplaceAclAsync([Acl.Open], -1, forged),
            () => Hers.DeleteAsync(-1, forged), () => Hers.SubscribeAsync(observer, forged),
            () => Hers.SubscribeRecursivelyAsync(observer, forged),
            () => _silo.Znode("/hers/child").CreateAsync(new ZnodeCreation(null), forged),
        ];
        foreach (var call in calls)
        {
            var rejection = await Assert.ThrowsAsync<ZnodeException>(call);
            Assert.Equal(ErrorCode.AuthFailed, rejection.Code);
            Assert.Contains("identities are not signed", rejection.Message);
        }
        Assert.Equal([1], (await Hers.GetAsync(_ticket)).Data);
    }

    [Fact]
    public async Task Ticket_of_an_attachment_with_other_credentials_cannot_be_changed_either()
    {
        var bob = new Credential("digest", "bob:secret"u8.ToArray());
        var both = new SessionOpening(10_000, Credentials: [bob, _credential]);
        var attached = (await _silo.Session(1).AttachAsync(_ticket.Password, both))!;
        Assert.Equal([_bob, _alice], attached.Identities[..2]);
        Assert.Equal([1], (await Hers.GetAsync(attached)).Data);
        var later = (await _silo.Session(1).AttachAsync(_ticket.Password, new SessionOpening(10_000, Credentials: [bob])))!;

        Identity signature = attached.Identities[^1];
        SessionTicket[] forgeries =
        [
            attached with { Identities = [_super, _alice, signature] }, attached with { Identities = [_alice, signature] },
            attached with { AttachZxid = later.AttachZxid }, attached with { Identities = [_bob, _alice] },
            later with { Identities = attached.Identities }, later with { Identities = [_bob, _alice, later.Identities[^1]] },
        ];
        foreach (var forged in forgeries)
            await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => Hers.GetAsync(forged));
        await ZnodeAssert.FailsAsync(ErrorCode.NoAuth, () => Hers.GetAsync(later));
    }

    [Fact]
    public async Task Acl_for_auth_holds_the_proved_identities_alone()
    {
        var opening = new SessionOpening(10_000, Credentials: [_credential, new Credential("digest", "bob:secret"u8.ToArray())]);
        var attached = await _silo.Session(1).AttachAsync(_ticket.Password, opening);
        await Hers.SetAclAsync([new Acl(Permissions.All, new Identity("auth", ""))], -1, attached);
        Assert.Equal([_alice, _bob], (await Hers.GetAclAsync(attached)).Acl.Select(acl => acl.Identity));
    }

    [Fact]
    public async Task Session_cannot_be_used_without_its_password()
    {
        var mine = await _silo.OpenSessionAsync(2);
        var ephemeral = new ZnodeCreation(null, CreateMode.Ephemeral);
        foreach (byte[] password in (byte[][])[mine.Password, new byte[16], []])
        {
            var forged = new SessionTicket(1, password, 10_000, _ticket.AttachZxid, []);
            await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => _silo.Znode("/e").CreateAsync(ephemeral, forged));
            await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => Hers.GetAsync(forged));
            await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => Hers.GetAsync(forged with { Identities = _ticket.Identities }));
        }
        // A future attachment remains a guess.
        var ahead = mine with { AttachZxid = _silo.Replica.LastZxid + 1 };
        await ZnodeAssert.FailsAsync(ErrorCode.SessionMoved, () => _silo.Znode("/e").CreateAsync(ephemeral, ahead));
        Assert.Equal(0, _silo.Replica.State.EphemeralCount);
        await _silo.Znode("/e").CreateAsync(ephemeral, mine);
    }

    [Fact]
    public async Task Identities_end_with_the_session_and_writes_with_the_attachment()
    {
        var later = (await _silo.Session(1).AttachAsync(_ticket.Password, _asAlice))!;
        Assert.Equal(_ticket.Identities, later.Identities);
        await ZnodeAssert.FailsAsync(ErrorCode.SessionMoved, () => Hers.SetAsync([2], -1, _ticket));
        Assert.Equal([1], (await Hers.GetAsync(_ticket)).Data);

        await _silo.Session(1).CloseAsync(later.AttachZxid);
        await ZnodeAssert.FailsAsync(ErrorCode.SessionExpired, () => Hers.GetAsync(later));
        await ZnodeAssert.FailsAsync(ErrorCode.SessionExpired, () => Hers.SetAsync([2], -1, later));
        await ZnodeAssert.FailsAsync(ErrorCode.SessionExpired, () => Hers.GetAsync(later with { SessionId = 0 }));
        await _silo.OpenSessionAsync(1);
        await ZnodeAssert.FailsAsync(ErrorCode.SessionMoved, () => Hers.GetAsync(later));
    }

    [Fact]
    public async Task Ticket_is_valid_after_a_restart()
    {
        var other = await _silo.OpenSessionAsync(2);
        other = (await _silo.Session(2).AttachAsync(other.Password, _asAlice))!;
        await _silo.DisposeAsync();
        _silo = await SiloInProcess.StartAsync(_folder.Path);
        // Like released clients, which send only the fields that they know.
        foreach (var kept in (SessionTicket[])[_ticket, other])
        {
            var returned = new SessionTicket(
                kept.SessionId, kept.Password, kept.TimeoutMilliseconds, kept.AttachZxid, kept.Identities);
            Assert.Equal([1], (await Hers.GetAsync(returned)).Data);
            await Hers.SetAsync([1], -1, returned);
        }
        await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => Hers.GetAsync(Forge(_ticket, "super")));
    }

    [Fact]
    public async Task Unsigned_ticket_is_rejected_until_the_session_is_attached()
    {
        byte[] password = [.. Enumerable.Range(1, 16).Select(i => (byte)i)];
        var opening = new OpenSessionOperation(2, password, 10_000, _silo.Replica.Identity);
        var reply = await _silo.Writer.WriteAsync(Caller.Service, opening);
        var unsigned = new SessionTicket(2, password, 10_000, reply.Zxid, [_alice]);
        await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => Hers.GetAsync(unsigned));

        var attached = (await _silo.Session(2).AttachAsync(password, _asAlice))!;
        Assert.Equal([1], (await Hers.GetAsync(attached)).Data);
    }

    [Fact]
    public async Task Ticket_is_valid_only_in_the_cluster_that_issued_it()
    {
        using var folder = new TempFolder();
        await using var other = await SiloInProcess.StartAsync(folder.Path);
        await other.OpenSessionAsync(1);
        var moved = _ticket with { AttachZxid = other.Replica.LastZxid };
        await ZnodeAssert.FailsAsync(ErrorCode.AuthFailed, () => other.Znode("/").GetAsync(moved));
        var signer = new TicketSigner(new byte[32]);
        Assert.True(signer.Verify(_ticket with { Password = signer.CreatePassword(1, [_alice]) }, out _));
        Assert.False(signer.Verify(_ticket, out _));
    }

    private static SessionTicket Forge(SessionTicket ticket, string forgery) => ticket with
    {
        Identities = forgery switch
        {
            "super" => [_super, .. ticket.Identities],
            "super alone" => [_super],
            "another" => [_bob],
            "one more" => [.. ticket.Identities, _bob],
            "signature" => [_super, new Identity(TicketSigner.Scheme, Convert.ToBase64String(new byte[32]))],
            _ => throw new ArgumentOutOfRangeException(nameof(forgery)),
        },
    };
}
