using Coordination.Engine.Requests;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

public sealed class ChangeHistoryTests : HistoryTest
{
    private static readonly Acl[] s_onlyAlice = [new(Permissions.All, new("sasl", "alice"))];

    [Fact]
    public async Task History_shows_who_deleted_a_znode_and_its_data()
    {
        var start = DateTimeOffset.UtcNow.AddMilliseconds(-1);
        await WriteAsync(Alice, Writes.Create("/conf"), Writes.Create("/conf/x", "1"), Writes.Set("/conf/x", "2"));
        await WriteAsync(Bob, Writes.Create("/conf/xy"), Writes.Create("/conf/x/child"), Writes.Delete("/conf/x/child"));
        await WriteAsync(Bob, Writes.Delete("/conf/x"));

        var page = await ReadAsync(new HistoryQuery("/conf/x", []));
        Assert.Equal(
            ["Deleted /conf/x: 2 -> NoZnode", "DataSet /conf/x: 1 -> 2", "Created /conf/x: NoZnode -> 1"],
            page.Changes.Select(TextOf));
        Assert.Equal([null, 1, 0], page.Changes.Select(change => change.Version));
        Assert.Equal(["10.0.0.2", "10.0.0.1", "10.0.0.1"], page.Changes.Select(change => change.Origin!.Address));
        Assert.Equal([Bob[1]], page.Changes[0].Origin!.Identities);
        Assert.Equal(Silo.Replica.LastZxid, page.Changes[0].Zxid);
        Assert.InRange(page.Changes[0].Time, start, DateTimeOffset.UtcNow);
        Assert.Null(page.Next);
    }

    [Fact]
    public async Task History_shows_each_change_of_a_multi()
    {
        await WriteAsync(
            Alice,
            Writes.Multi(
                Writes.Create("/a", "1"), Writes.Create("/ab"), Writes.Set("/a", "2"), Writes.Check("/a", 1),
                new CreateOperation(Writes.Utf8("/a/b"), null, [Acl.Open], 0, returnsStat: false)),
            new DeleteTreeOperation(Writes.Utf8("/a"), -1));
        var changes = (await ReadAsync(new HistoryQuery("/a", Bob) { IsRecursive = true })).Changes;
        Assert.Equal(
            [
                "Deleted /a: 2 -> NoZnode", "Deleted /a/b: null -> NoZnode", "Created /a/b: NoZnode -> null", "DataSet /a: 1 -> 2",
                "Created /a: NoZnode -> 1",
            ],
            changes.Select(TextOf));
        Assert.All(changes, change => Assert.Equal((ChangeCause.Multi, "10.0.0.1"), (change.Cause, change.Origin!.Address)));
    }

    [Fact]
    public async Task Trimmed_data_is_reported_as_outside_the_log()
    {
        Assert.Null((await ReadAsync(new HistoryQuery("/", []))).Reach);
        await WriteAsync(Alice, Writes.Create("/a", "1"), Writes.Create("/a/b", "1"));
        await TrimAsync();
        long oldest = Silo.Replica.LastZxid;
        await WriteAsync(Alice, Writes.Set("/a", "2"), Writes.Delete("/a/b"));
        Assert.Equal(["Deleted /a/b: OutsideLog -> NoZnode", "DataSet /a: OutsideLog -> 2"], await ReadTextAsync("/a", Bob));
        Assert.Equal(oldest, (await ReadAsync(new HistoryQuery("/a", []))).Reach!.Zxid);
    }

    [Fact]
    public async Task Grain_session_is_named_after_its_first_rows_were_trimmed()
    {
        var ticket = await Silo.OpenSessionAsync(7, 10_000, new Credential("digest", Writes.Utf8("carol:secret")));
        await Silo.Znode("/lock").CreateAsync(new ZnodeCreation([], CreateMode.Ephemeral), ticket);
        await TrimAsync();
        await Silo.Znode("/lock").SetAsync(Writes.Utf8("held"), ticket: ticket);
        Assert.True(await Silo.Sessions.ExpireAsync(7, ticket.AttachZxid));

        var changes = (await ReadAsync(new HistoryQuery("/lock", Super))).Changes;
        Assert.Equal(["Deleted /lock: held -> NoZnode", "DataSet /lock: OutsideLog -> held"], changes.Select(TextOf));
        Assert.Equal([ChangeCause.SessionEnd, ChangeCause.Write], changes.Select(change => change.Cause));
        Assert.All(changes, change => Assert.Equal(
            (7, null, new Identity("digest", "carol")),
            (change.SessionId, change.Origin!.Address, change.Origin.Identities.Single())));
    }

    [Fact]
    public async Task Session_closed_by_another_silo_has_the_origin_of_the_create()
    {
        var ticket = await Silo.OpenSessionAsync(7);
        await Silo.Writer.WriteAsync(new Caller(7, ticket.AttachZxid, Alice), Writes.Create("/lock", "1", CreateMode.Ephemeral));
        await WriteAsync(Bob, Writes.Set("/lock", "2"));
        await Silo.Writer.WriteAsync(Caller.Service, new CloseSessionOperation(7, null));
        var change = Assert.Single((await ReadAsync(new HistoryQuery("/lock", Super) { Limit = 1 })).Changes);
        Assert.Equal(("Deleted /lock: 2 -> NoZnode", "10.0.0.1"), (TextOf(change), change.Origin!.Address));
    }

    [Fact]
    public async Task Service_differs_from_an_anonymous_client()
    {
        await Silo.Znode("/a").CreateAsync(new ZnodeCreation([]));
        await Silo.Writer.WriteAsync(Caller.Service, Writes.Delete("/a"));
        var page = await ReadAsync(new HistoryQuery("/a", []));
        Assert.Equal([true, false], page.Changes.Select(change => change.Origin!.IsService));
    }

    [Fact]
    public async Task Acl_is_shown_without_digest_hashes()
    {
        await WriteAsync(Alice, Writes.Create("/a", "1"), SetAcl("/a", [new(Permissions.All, new("digest", "carol:hash"))]));
        var change = (await ReadAsync(new HistoryQuery("/a", Super))).Changes[0];
        Assert.Equal(("AclSet /a: 1 -> 1", "carol:x"), (TextOf(change), change.Acl!.Single().Identity.Id));
    }

    [Fact]
    public async Task Current_acl_protects_all_changes_of_a_znode()
    {
        await WriteAsync(Alice, Writes.Create("/a", "1"), Writes.Create("/a/b"), Writes.Delete("/a/b"), SetAcl("/a", s_onlyAlice));
        Assert.Empty(await ReadTextAsync("/a", Bob));
        Assert.Equal(4, (await ReadTextAsync("/a", Alice)).Count());
    }

    [Fact]
    public async Task Creating_a_path_again_does_not_reveal_its_earlier_data()
    {
        await WriteAsync(Alice, CreateSecret("/a"), Writes.Set("/a", "secret too"));
        await WriteAsync(Bob, Writes.Multi(Writes.Delete("/a"), Writes.Create("/a", "open")));
        Assert.Equal(["Created /a: NoZnode -> open"], await ReadTextAsync("/a", Bob));
        Assert.Contains("Deleted /a: secret too -> NoZnode", await ReadTextAsync("/a", Alice));
    }

    [Fact]
    public async Task Data_is_withheld_if_its_acl_is_outside_the_log()
    {
        await WriteAsync(Alice, CreateSecret("/a"));
        await TrimAsync();
        await WriteAsync(Alice, Writes.Set("/a", "2"), Writes.Delete("/a"));
        Assert.Equal(["Deleted /a: Withheld -> NoZnode", "DataSet /a: OutsideLog -> Withheld"], await ReadTextAsync("/a", Bob));
        Assert.Equal(["Deleted /a: 2 -> NoZnode", "DataSet /a: OutsideLog -> 2"], await ReadTextAsync("/a", Super));
    }

    [Theory]
    [InlineData("a", 1)]
    [InlineData("/a/", 1)]
    [InlineData("/a", 0)]
    [InlineData("/a", HistoryQuery.MaxLimit + 1)]
    public Task Invalid_query_is_rejected(string path, int limit) =>
        Assert.ThrowsAsync<ArgumentException>(() => ReadAsync(new HistoryQuery(path, []) { Limit = limit }));

    private static SetAclOperation SetAcl(string path, Acl[] acl) => new(Writes.Utf8(path), acl, -1);

    private static CreateOperation CreateSecret(string path) =>
        new(Writes.Utf8(path), Writes.Utf8("secret"), s_onlyAlice, 0, returnsStat: false);
}
