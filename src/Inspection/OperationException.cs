namespace Coordination.Inspection;

/// <summary>Why an operation is not possible. The tool maps it to an exit code, and the console to an HTTP status.</summary>
internal enum FailureKind
{
    Invalid,
    NotFound,
    Conflict,
    AccessDenied,
}

/// <summary>Ends an operation that the tool and the console share.</summary>
/// <param name="kind">The kind of the cause.</param>
/// <param name="message">The cause, in lower case and without a full stop.</param>
internal sealed class OperationException(FailureKind kind, string message) : Exception(message)
{
    public FailureKind Kind => kind;
}
