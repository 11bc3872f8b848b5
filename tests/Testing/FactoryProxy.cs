using System.Reflection;

namespace Coordination.Testing;

/// <summary>Implements a factory with many members, such as a grain factory, of which a test needs only the lookup by a
/// number.</summary>
public class FactoryProxy : DispatchProxy
{
    private Func<long, object> _find = static _ => throw new NotSupportedException();

    public static TFactory Of<TFactory>(Func<long, object> find)
        where TFactory : class
    {
        var factory = Create<TFactory, FactoryProxy>();
        ((FactoryProxy)(object)factory)._find = find;
        return factory;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        args is [long id, ..] ? _find(id) : throw new NotSupportedException($"{targetMethod}");
}
