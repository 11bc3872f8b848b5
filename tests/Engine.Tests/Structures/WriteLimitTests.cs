using System.Text;
using Coordination.Engine.Quotas;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Engine.Tests.Servers;
using Coordination.Engine.Validation;
using Coordination.Protocol;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Structures;

public sealed class WriteLimitTests : IDisposable
{
    private static readonly Acl s_auth = new(Permissions.All, new Identity("auth", ""));

    private readonly EngineServer _server = new(CheckpointRows.Genesis());

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData(5, 18_000, ErrorCode.Ok)]
    [InlineData(200, 4, ErrorCode.Ok)]
    [InlineData(200, 18_000, ErrorCode.InvalidAcl)]
    public void Multi_expands_auth_only_in_proportion_to_its_length(int logins, int creates, ErrorCode expected)
    {
        var multi = new MultiOperation([.. Enumerable.Range(0, creates).Select(static i => Create($"/{i}", [s_auth]))]);
        long before = GC.GetAllocatedBytesForCurrentThread();
        var reply = _server.Execute(CallerWith(logins), multi);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 256 << 20);
        Assert.Equal(expected, ErrorOf(reply));
        Assert.Equal(expected == ErrorCode.Ok, _server.State.Tree.Find("/0"u8) is not null);
    }

    [Fact]
    public void Acl_with_many_auth_entries_is_rejected_before_it_is_expanded()
    {
        Acl[] acls = [.. Enumerable.Range(0, 50_000).Select(static i => s_auth with { Identity = new Identity("auth", $"{i}") })];
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(ErrorCode.InvalidAcl, _server.Execute(CallerWith(200), Create("/a", acls)).Error);
        Assert.Equal(ErrorCode.InvalidAcl, _server.Execute(CallerWith(200), new SetAclOperation([(byte)'/'], acls, -1)).Error);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 20);
    }

    [Fact]
    public void Multi_checks_a_long_acl_once_for_each_permission()
    {
        Acl[] acls =
        [
            .. Enumerable.Range(0, 1000).Select(static i => new Acl(Permissions.All, new("ip", $"10.0.{i / 256}.{i % 256}"))),
            new(Permissions.Read, new Identity("ip", "127.0.0.1")),
        ];
        var caller = new Caller(0, 0, EngineConnection.FirstIdentities);
        _server.Execute(caller, Create("/a", acls));
        WriteOperation check = new CheckOperation("/a"u8.ToArray(), -1), set = new SetDataOperation("/a"u8.ToArray(), [], -1);
        // Each comparison of addresses allocates.
        long before = GC.GetAllocatedBytesForCurrentThread();
        var reply = _server.Execute(caller, new MultiOperation([.. Enumerable.Repeat(check, 1000), set]));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 20);
        Assert.Equal([ErrorCode.Ok, ErrorCode.NoAuth], reply.Results!.TakeLast(2).Select(static result => result.Error));
        Assert.Equal(ErrorCode.NoAuth, ErrorOf(_server.Execute(CallerWith(1), new MultiOperation([check]))));
    }

    // Comparing each entry with each identity would take far longer than the timeout.
    [Fact]
    public async Task Acl_check_is_linear_in_entries_and_identities()
    {
        const int Count = 300_000;
        Acl[] acls = [.. Enumerable.Range(0, Count).Select(static i => new Acl(Permissions.All, new("digest", $"a{i}:x")))];
        Identity[] identities = [.. Enumerable.Range(0, Count).Select(static i => new Identity("digest", $"b{i}:x"))];
        Assert.False(await Wait.ForAsync(Task.Run(() => AccessRules.Allows(acls, Permissions.Read, identities))));
    }

    [Fact]
    public void Long_acl_matches_many_identities_like_a_short_one()
    {
        Identity[] ids =
        [
            new("digest", "a:x"), new("digest", "a:y"), new("x509", "CN=a"), new("sasl", "CN=a"), new("any-sasl", "*"),
            new("ip", "10.0.0.1"), new("ip", "10.0.0.0/8"), new("ip", "11.0.0.1"), new("other", "a"), Identity.Anyone,
        ];
        Acl[] entries = [.. Enumerable.Range(0, 20).Select(static i => new Acl(Permissions.All, new("digest", $"other{i}:x")))];
        var logins = CallerWith(20).Identities;
        foreach (var (caller, listed) in ids.SelectMany(caller => ids.Select(listed => (caller, listed))))
        {
            var acl = new Acl(Permissions.Read, listed);
            Assert.Equal(
                AccessRules.Allows([acl], Permissions.Read, [caller]),
                AccessRules.Allows([.. entries, acl], Permissions.Read, [.. logins, caller]));
            Assert.False(AccessRules.Allows([.. entries, acl], Permissions.Write, [.. logins, caller]));
        }
    }

    // Hashing each ancestor would take far longer than the timeout.
    [Fact]
    public async Task Quota_lookup_is_linear_in_the_depth()
    {
        _server.Execute(Caller.Service, Create("/zookeeper/quota/d"));
        _server.Execute(Caller.Service, Create("/zookeeper/quota/d/zookeeper_limits"));
        byte[] path = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("/d", 2_000_000)));
        var inFlight = new ValidationContext(_server.State, new QuotaSettings()).Quotas;
        await Wait.ForAsync(Task.Run(() =>
        {
            inFlight.Create(path, [], zxid: 1);
            Assert.True(inFlight.Allow(path, 1, 0));
            _server.State.Quotas.Created(path, _server.State.Tree.Find("/"u8)!);
        }));
        Assert.Equal(1, _server.State.Quotas.Find("/d"u8)!.Count);
    }

    [Fact]
    public void Quotas_of_long_paths_apply_in_flight_and_afterwards()
    {
        string a = "/a".PadRight(300, 'x'), b = "/b".PadRight(300, 'x');
        static byte[] LimitsOf(string path) => Encoding.UTF8.GetBytes($"/zookeeper/quota{path}/zookeeper_limits");
        static CreateOperation Limit(string path) => new(LimitsOf(path), "countHardLimit=2"u8.ToArray(), [Acl.Open], 0, false);
        foreach (string path in (string[])[a, b, $"/zookeeper/quota{a}", $"/zookeeper/quota{b}"])
            _server.Execute(Caller.Service, Create(path));
        _server.Execute(Caller.Service, Limit(b));

        // The multi is rolled back, after it has changed the other quota of this length.
        WriteOperation[] inFlight =
            [Limit(a), Create($"{a}/1"), new MultiOperation([Create($"{b}/1"), Create($"{b}/2")]), Create($"{a}/2")];
        Array.ForEach(inFlight, operation => _server.Validate(Caller.Service, operation));
        Reply[] replies = [.. inFlight.Select(_ => _server.ApplyNext())];
        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.QuotaExceeded, ErrorCode.QuotaExceeded],
            [replies[1].Error, ErrorOf(replies[2]), replies[3].Error]);

        _server.Execute(Caller.Service, new DeleteOperation(LimitsOf(b), -1));
        Assert.Equal(ErrorCode.QuotaExceeded, _server.Execute(Caller.Service, Create($"{a}/2")).Error);
        _server.Execute(Caller.Service, new DeleteOperation(LimitsOf(a), -1));
        Assert.Equal(ErrorCode.Ok, _server.Execute(Caller.Service, Create($"{a}/2")).Error);
    }

    [Fact]
    public void Entry_that_exceeds_a_row_is_rejected()
    {
        var set = new SetDataOperation([(byte)'/'], new byte[WriteLimits.MaxEntryBytes], -1);
        Assert.Equal(ErrorCode.SystemError, _server.Execute(Caller.Service, set).Error);
        Assert.Equal(ErrorCode.SystemError, ErrorOf(_server.Execute(Caller.Service, new MultiOperation([Create("/a"), set]))));
        Assert.Equal(ErrorCode.Ok, _server.Execute(Caller.Service, Create("/a")).Error);
    }

    [Theory]
    [InlineData(100, ErrorCode.Ok)]
    [InlineData(5000, ErrorCode.SystemError)]
    public void Multi_measures_a_limited_number_of_quotas(int quotas, ErrorCode expected)
    {
        const string Limits = "/zookeeper/quota/a/zookeeper_limits";
        _server.Execute(Caller.Service, Create("/zookeeper/quota/a"));
        WriteOperation[] pair = [Create(Limits), new DeleteOperation(Encoding.UTF8.GetBytes(Limits), -1)];
        var multi = new MultiOperation([.. Enumerable.Repeat(pair, quotas).SelectMany(static each => each)]);
        Assert.Equal(expected, ErrorOf(_server.Execute(Caller.Service, multi)));
    }

    [Fact]
    public void Session_owns_only_the_ephemerals_that_one_entry_can_delete()
    {
        var (owner, other) = (((EngineConnection)_server.Open()).Caller, ((EngineConnection)_server.Open()).Caller);
        // Three fit.
        static CreateOperation Ephemeral(int number) => Create($"/{number}".PadRight(16 << 20, 'x'), mode: CreateMode.Ephemeral);
        Assert.Equal(ErrorCode.Ok, _server.Execute(owner, Ephemeral(0)).Error);
        for (int number = 1; number <= 3; number++)
            _server.Validate(owner, Ephemeral(number));
        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.Ok, ErrorCode.SystemError], Enumerable.Range(0, 3).Select(_ => _server.ApplyNext().Error));
        Assert.Equal(ErrorCode.Ok, _server.Execute(other, Ephemeral(4)).Error);
        Assert.Equal(ErrorCode.Ok, _server.Execute(owner, new DeleteOperation(Ephemeral(0).Path, -1)).Error);
        Assert.Equal(ErrorCode.Ok, _server.Execute(owner, Ephemeral(3)).Error);

        long before = _server.State.LastZxid;
        Assert.Equal(before + 1, _server.Execute(owner, new CloseSessionOperation(owner.SessionId, null)).Zxid);
        Assert.Equal([other.SessionId], _server.State.Sessions.Keys);
        Assert.Equal(1, _server.State.EphemeralCount);
    }

    private static CreateOperation Create(string path, Acl[]? acls = null, CreateMode mode = CreateMode.Persistent) =>
        new(Encoding.UTF8.GetBytes(path), null, acls ?? [Acl.Open], (int)mode, returnsStat: false);

    private static Caller CallerWith(int logins) =>
        new(0, 0, [.. Enumerable.Range(0, logins).Select(static i => new Identity("digest", $"{i}:".PadRight(140, 'x')))]);

    private static ErrorCode ErrorOf(Reply multi) =>
        multi.Results!.Select(static result => result.Error).FirstOrDefault(static error => error != ErrorCode.Ok);
}
