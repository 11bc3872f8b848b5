namespace Coordination.Testing;

/// <summary>A test or its fixture cannot run here. The test is reported as skipped, which fails <c>.ci/run</c> unless
/// .ci/skips lists it.</summary>
public class SkipException(string reason, Exception? cause = null) : InvalidOperationException(reason, cause)
{
    public static void ThrowIf(bool condition, string reason)
    {
        if (condition)
            throw new SkipException(reason);
    }
}
