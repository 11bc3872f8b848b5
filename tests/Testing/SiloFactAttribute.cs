using System.Runtime.CompilerServices;

namespace Coordination.Testing;

/// <summary>A test of behaviour or options that Apache ZooKeeper does not have.</summary>
/// <remarks>All other tests also pass with Apache ZooKeeper: see tests/Testing/zookeeper.sh.</remarks>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SiloFactAttribute : FactAttribute
{
    public SiloFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (SiloExecutable.StandIn is not null)
            Skip = "is about the silo's own ways, and COORDINATION_TEST_COMMAND names another server";
    }
}
