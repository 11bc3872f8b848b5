using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace Coordination.Engine;

/// <summary>Assertions that release builds check, too. They are never used for the input of a client.</summary>
internal static class Invariant
{
    /// <exception cref="UnreachableException">The condition is false.</exception>
    public static void Check([DoesNotReturnIf(false)] bool condition, string violation)
    {
        if (!condition)
            throw new UnreachableException($"An invariant is violated: {violation}");
    }
}
