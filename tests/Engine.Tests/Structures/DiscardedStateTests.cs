using System.Runtime.CompilerServices;
using Coordination.Engine.Tree;

namespace Coordination.Engine.Tests.Structures;

/// <summary>A silo that restarts within its process discards its state, to which libraries can still refer.</summary>
public sealed class DiscardedStateTests
{
    private readonly CoordinationState _state = CoordinationState.Genesis();

    [Fact]
    public void Reference_to_the_state_or_a_znode_keeps_no_other_znodes()
    {
        var kept = Create("/kept"u8);
        var other = CreateWeakly();
        GC.Collect();
        Assert.True(other.IsAlive);

        _state.Discard();
        GC.Collect();

        Assert.False(other.IsAlive);
        GC.KeepAlive(kept);
        GC.KeepAlive(_state);
    }

    [Fact]
    public void Late_reader_gets_no_result()
    {
        var version = new ZnodeVersion("/a"u8, Create("/a"u8));

        _state.Discard();

        Assert.False(version.IsCurrent);
        Assert.Throws<ObjectDisposedException>(() => _state.Tree.Find("/a"u8));
        Assert.Throws<ObjectDisposedException>(() => _state.Tree.Find("/"u8));
    }

    private Znode Create(ReadOnlySpan<byte> path) =>
        _state.Tree.Create(path, [], hasData: true, acl: [], owner: 0, zxid: 1, time: 1, parentCreated: 1);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference CreateWeakly() => new(Create("/other"u8));
}
