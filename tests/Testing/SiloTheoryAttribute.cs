using System.Runtime.CompilerServices;

namespace Coordination.Testing;

/// <summary>A <see cref="SiloFactAttribute"/> with parameters.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SiloTheoryAttribute : TheoryAttribute
{
    public SiloTheoryAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (SiloExecutable.StandIn is not null)
            Skip = "is about the silo's own ways, and COORDINATION_TEST_COMMAND names another server";
    }
}
