using System.Runtime.CompilerServices;

namespace Coordination.ForeignClients.Tests.Kazoo;

/// <summary>A fact that kills its server, and so can only be tried on one that it started.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class OwnServerFactAttribute : FactAttribute
{
    public OwnServerFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (ServerUnderTest.Given is not null)
            Skip = "kills its server, and COORDINATION_TEST_SERVER names one that is not the test's to kill";
    }
}
