using Xunit.v3;

namespace Coordination.Testing;

/// <summary>A test cannot run here. It is reported as skipped, which fails <c>.ci/run</c> unless .ci/skips lists it.</summary>
/// <remarks>A fixture that throws it must be a <see cref="SkippableFixture"/>.</remarks>
public class SkipException(string reason, Exception? cause = null)
    : InvalidOperationException(DynamicSkipToken.Value + reason, cause)
{
    public static void ThrowIf(bool condition, string reason)
    {
        if (condition)
            throw new SkipException(reason);
    }
}
