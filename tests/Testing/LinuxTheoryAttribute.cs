using System.Runtime.CompilerServices;

namespace Coordination.Testing;

/// <summary>A <see cref="LinuxFactAttribute"/> with parameters.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class LinuxTheoryAttribute : TheoryAttribute
{
    public LinuxTheoryAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = OperatingSystem.IsLinux() ? null : "needs Linux";
}
