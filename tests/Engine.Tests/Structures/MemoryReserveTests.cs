using System.Text;
using Coordination.Engine.Requests;
using Coordination.Engine.Tests.Servers;
using Coordination.Protocol;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Structures;

public sealed class MemoryReserveTests : IDisposable
{
    private const int Reserve = 1 << 20;

    private readonly EngineServer _server = new(CheckpointRows.Genesis(), Reserve) { HasRoomToGrow = false };
    private long _sessions;

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("/lock", 100, CreateMode.Ephemeral, ErrorCode.Ok)]
    [InlineData("/lock", 5000, CreateMode.Ephemeral, ErrorCode.SystemError)]
    [InlineData("/parent", 0, CreateMode.Persistent, ErrorCode.Ok)]
    [InlineData("/state", 1, CreateMode.Persistent, ErrorCode.SystemError)]
    [InlineData("/app/clusters/one/members", 50_000, CreateMode.Persistent, ErrorCode.Ok)]
    [InlineData("/app/clusters/one/heartbeats/silo", 30, CreateMode.Persistent, ErrorCode.Ok)]
    [InlineData("/app/clusters/one/other", 30, CreateMode.Persistent, ErrorCode.SystemError)]
    [InlineData("/app/clusters/members", 30, CreateMode.Persistent, ErrorCode.SystemError)]
    public void Reserve_admits_only_what_coordination_needs(string path, int length, CreateMode mode, ErrorCode expected)
    {
        var caller = Connect("10.0.0.1");
        foreach (string parent in (string[])["/app", "/app/clusters", "/app/clusters/one", "/app/clusters/one/heartbeats"])
            Assert.Equal(ErrorCode.Ok, Create(caller, parent, 0, CreateMode.Persistent));

        Assert.Equal(expected, Create(caller, path, length, mode));
        if (expected == ErrorCode.Ok && length > 0)
            Assert.Equal(ErrorCode.Ok, Execute(caller, new SetDataOperation(Utf8(path), new byte[length + 1], -1)));
    }

    [Fact]
    public void Each_address_has_a_share_and_all_have_the_reserve()
    {
        int[] counts = [.. Enumerable.Range(0, 12).Select(address => Fill(Connect($"10.0.0.{address}"), $"/{address}-", 1000))];

        Assert.All(counts[..8], static count => Assert.InRange(count * 1000, Reserve / 16, Reserve / 8));
        Assert.InRange(counts.Sum() * 1000, Reserve / 2, Reserve);
        Assert.Equal(0, Fill(Connect("10.0.0.0"), "/again-", 1000));
    }

    [Fact]
    public void Released_locks_give_their_room_back()
    {
        var caller = Connect("10.0.0.1");
        for (int i = 0; i < 5000; i++)
        {
            Assert.Equal(ErrorCode.Ok, Create(caller, $"/lock-{i}", 1000, CreateMode.Ephemeral));
            Assert.Equal(ErrorCode.Ok, Execute(caller, new DeleteOperation(Utf8($"/lock-{i}"), -1)));
        }
    }

    [Fact]
    public void Leak_of_empty_znodes_leaves_room_for_locks()
    {
        var caller = Connect("10.0.0.1");
        Assert.InRange(Fill(caller, "/leak-", 0, CreateMode.Persistent), 100, 1000);
        Assert.Equal(ErrorCode.Ok, Create(caller, "/lock", 100, CreateMode.Ephemeral));
    }

    [Fact]
    public void Closed_sessions_give_back_the_whole_reserve_at_once()
    {
        var callers = Enumerable.Range(0, 10).Select(address => Connect($"10.0.0.{address}")).ToList();
        callers.ForEach(caller => Fill(caller, $"/{caller.SessionId}-", 100));
        callers.ForEach(caller => Execute(Caller.Service, new CloseSessionOperation(caller.SessionId, caller.AttachZxid)));

        Assert.Equal(ErrorCode.Ok, Create(Connect("10.0.1.1"), "/parent", 0, CreateMode.Persistent));
    }

    [Theory]
    [InlineData(10, ErrorCode.Ok)]
    [InlineData(5000, ErrorCode.SystemError)]
    public void Only_small_acls_can_be_set(int length, ErrorCode expected)
    {
        Acl[] acl = [Acl.Open, new(Permissions.Read, new Identity("digest", $"user:{new string('h', length)}"))];
        var caller = Connect("10.0.0.1");

        Assert.Equal(expected, Execute(caller, new SetAclOperation(Utf8("/"), acl, -1)));
        Assert.Equal(expected == ErrorCode.Ok, _server.State.Tree.Acls.Bytes > WithoutAcls());
        Assert.Equal(ErrorCode.Ok, Execute(caller, new SetAclOperation(Utf8("/"), [Acl.Open], -1)));
        Assert.Equal(WithoutAcls(), _server.State.Tree.Acls.Bytes);

        static long WithoutAcls() => CoordinationState.Genesis().Tree.Acls.Bytes;
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    private Caller Connect(string address)
    {
        Assert.Equal(ErrorCode.Ok, Execute(Caller.Service, new OpenSessionOperation(++_sessions, new byte[16], 4000, Guid.Empty)));
        return new Caller(_sessions, _server.State.LastZxid, [new Identity("ip", address)]);
    }

    private int Fill(Caller caller, string prefix, int length, CreateMode mode = CreateMode.Ephemeral) =>
        Enumerable.Range(0, 10_000).TakeWhile(i => Create(caller, $"{prefix}{i}", length, mode) == ErrorCode.Ok).Count();

    private ErrorCode Create(Caller caller, string path, int length, CreateMode mode) =>
        Execute(caller, new CreateOperation(Utf8(path), new byte[length], [Acl.Open], (int)mode, returnsStat: false));

    private ErrorCode Execute(Caller caller, WriteOperation operation) => _server.Execute(caller, operation).Error;
}
