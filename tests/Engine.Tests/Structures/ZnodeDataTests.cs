using System.Runtime.CompilerServices;
using System.Text;
using Coordination.Engine.Tree;

namespace Coordination.Engine.Tests.Structures;

/// <summary>Data that readers use without the replica's lock.</summary>
public sealed class ZnodeDataTests
{
    private readonly Znode _node = new(null, "name"u8, "first"u8, hasData: true);

    [Theory]
    [InlineData("other")]
    [InlineData("longer than before")]
    [InlineData("")]
    public void Shared_data_does_not_change(string next)
    {
        var shared = _node.ShareData();
        _node.SetData(Encoding.UTF8.GetBytes(next), hasData: true);
        Assert.Equal("first"u8, shared.Span);
        Assert.Equal(Encoding.UTF8.GetBytes(next), _node.Data);
        Assert.Equal("name"u8, _node.Name);
    }

    [Fact]
    public void Unshared_data_is_overwritten_in_place()
    {
        var before = _node.ShareData();
        _node.SetData("other"u8, hasData: true);
        ref readonly byte own = ref _node.Data[0];
        _node.SetData("third"u8, hasData: true);
        Assert.True(Unsafe.AreSame(in own, in _node.Data[0]));
        Assert.Equal("first"u8, before.Span);
    }

    [Fact]
    public void Shared_null_data_stays_null()
    {
        var node = new Znode(null, "name"u8, default, hasData: false);
        Assert.True(node.ShareData().IsEmpty);
        Assert.False(node.HasData);
        Assert.Equal("name"u8, node.Name);
    }
}
