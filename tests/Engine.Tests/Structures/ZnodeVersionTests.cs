using System.Text;
using Coordination.Engine.Requests;
using Coordination.Engine.Tests.Servers;
using Coordination.Engine.Tree;
using Coordination.Protocol;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Structures;

public sealed class ZnodeVersionTests
{
    private readonly EngineServer _server = new(CheckpointRows.Genesis());

    public ZnodeVersionTests()
    {
        Execute(Create("/a"));
        Execute(Create("/a/b"));
        Execute(Create("/beside"));
    }

    [Fact]
    public void Version_is_current_after_unrelated_changes()
    {
        var version = VersionOf("/a");
        Execute(new SetDataOperation("/beside"u8.ToArray(), [1], -1));
        Execute(new SetDataOperation("/a/b"u8.ToArray(), [1], -1));
        Execute(Create("/a/b/c"));
        Assert.True(version.IsCurrent);
    }

    [Fact]
    public void Version_is_outdated_after_change_of_data_children_or_acl()
    {
        AssertChanged("/a", new SetDataOperation("/a"u8.ToArray(), [], -1));
        AssertChanged("/a", Create("/a/c"));
        AssertChanged("/a", new DeleteOperation("/a/c"u8.ToArray(), -1));
        AssertChanged("/a", new SetAclOperation("/a"u8.ToArray(), [Acl.Open], -1));
        AssertChanged("/a/b", new DeleteOperation("/a/b"u8.ToArray(), -1));
    }

    [Fact]
    public void Version_is_outdated_after_recreation()
    {
        var version = VersionOf("/a/b");
        Execute(new DeleteOperation("/a/b"u8.ToArray(), -1));
        Execute(Create("/a/b"));
        Assert.False(version.IsCurrent);
    }

    [Fact]
    public void Version_of_quota_usage_is_never_current()
    {
        Execute(Create("/zookeeper/quota/a"));
        Execute(Create("/zookeeper/quota/a/zookeeper_stats"));
        Assert.False(VersionOf("/zookeeper/quota/a/zookeeper_stats").IsCurrent);
    }

    private void AssertChanged(string path, WriteOperation operation)
    {
        var version = VersionOf(path);
        Assert.True(version.IsCurrent);
        Execute(operation);
        Assert.False(version.IsCurrent);
    }

    private ZnodeVersion VersionOf(string path)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(path);
        return new ZnodeVersion(bytes, _server.State.Tree.Find(bytes)!);
    }

    private void Execute(WriteOperation operation) =>
        Assert.Equal(ErrorCode.Ok, _server.Execute(Caller.Service, operation).Error);

    private static CreateOperation Create(string path) =>
        new(Encoding.UTF8.GetBytes(path), [], [Acl.Open], 0, returnsStat: false);
}
