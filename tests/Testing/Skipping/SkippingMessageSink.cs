using Xunit.Sdk;

namespace Coordination.Testing.Skipping;

/// <summary>Reports tests that end with a <see cref="SkipException"/> as skipped.</summary>
internal sealed class SkippingMessageSink(IMessageSink inner) : LongLivedMarshalByRefObject, IMessageSink
{
    // The messages contain only the names of types.
    private static readonly string?[] s_types = [typeof(SkipException).FullName, typeof(MissingProgramException).FullName];

    public bool OnMessage(IMessageSinkMessage message) => inner.OnMessage(
        message is ITestFailed failed && Array.FindIndex(failed.ExceptionTypes, s_types.Contains) is >= 0 and var index
            ? new TestSkipped(failed.Test, failed.Messages[index]) : message);
}
