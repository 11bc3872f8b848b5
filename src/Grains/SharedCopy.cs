using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Grains;

/// <summary>One copy of a large part of a znode, for all responses of its grain that wait to be sent.</summary>
/// <remarks>Orleans queues responses without a limit, so a copy for each would let one burst of reads fill the heap. The reference
/// is weak, so an idle grain holds nothing. Not thread-safe.</remarks>
internal sealed class SharedCopy<T>(Func<Znode, T> create)
    where T : class
{
    private readonly WeakReference<T> _copy = new(null!);
    private Stat _stat;

    public T Of(Znode node)
    {
        if (node.Stat == _stat && _copy.TryGetTarget(out var shared))
            return shared;
        var copy = create(node);
        _copy.SetTarget(copy);
        _stat = node.Stat;
        return copy;
    }
}
