using System.Security.Cryptography;
using Coordination.Client;
using Coordination.Hosting.Options;
using Coordination.Inspection;
using Coordination.Protocol;
using Coordination.Tool.Quotas;
using Coordination.Tool.Connecting;

namespace Coordination.Tool;

/// <summary>The error message and the exit code for an exception.</summary>
/// <param name="ExitCode">The exit code of the program.</param>
/// <param name="Message">The message.</param>
internal sealed record FailureMessage(int ExitCode, string Message)
{
    /// <summary>Describes the failures that have a cause outside this program; null for all others.</summary>
    public static FailureMessage? Of(Exception exception) => exception switch
    {
        ToolException e => new(e.ExitCode, e.Message),
        OperationException e => new(Tool.ExitCode.Of(e.Kind), e.Message),
        TransactionFailedException e => Of(e.Reason),
        NoNodeException { Path: "/" } => new(Tool.ExitCode.NotFound, "the root in --servers does not exist"),
        NoNodeException e => new(Tool.ExitCode.NotFound, $"{e.Path} does not exist"),
        NodeExistsException e => new(Tool.ExitCode.ConditionFailed, $"{e.Path} exists already"),
        BadVersionException e => new(Tool.ExitCode.ConditionFailed, $"{e.Path} does not have version {e.ExpectedVersion}"),
        NotEmptyException e => new(Tool.ExitCode.ConditionFailed, $"{e.Path} has children"),
        AccessDeniedException { Path: { } path } when QuotaStore.SubtreeOf(path) is { } subtree => new(
            Tool.ExitCode.AccessDenied,
            $"the ACL of {path} or of {subtree} does not allow this; changing a quota needs the permission admin for its subtree"),
        AccessDeniedException { UncopiedBecause: { } problem } e =>
            new(Tool.ExitCode.AccessDenied, $"the ACL of {e.Path} cannot be copied to a new znode, because {problem}"),
        AccessDeniedException e => new(Tool.ExitCode.AccessDenied, $"the ACL of {e.Path} does not allow this"),
        AuthenticationFailedException { InnerException: { } cause } when cause is CoordinationException => Of(cause),
        ReadOnlyServerException => new(Tool.ExitCode.NoConnection, "the server is read-only at the moment"),
        SessionExpiredException { Outcome: RequestOutcome.Unknown } =>
            new(Tool.ExitCode.NoConnection, "the session has expired, and the write may have been applied"),
        SessionExpiredException => new(Tool.ExitCode.NoConnection, "the session has expired"),
        ConnectionLossException { Outcome: RequestOutcome.Unknown } e when !e.Operation.StartsWith("get") =>
            new(Tool.ExitCode.NoConnection, $"the connection was lost, and the write may have been applied: {e.Message}"),
        ConnectionLossException e => new(Tool.ExitCode.NoConnection, e.Found ?? e.Message),
        CoordinationException e => OfCode(e),
        // An argument or a variable that no command has rejected.
        ArgumentException or FormatException or OptionException => new(Tool.ExitCode.Usage, exception.Message),
        IOException or UnauthorizedAccessException or CryptographicException or PlatformNotSupportedException =>
            new(Tool.ExitCode.Failure, exception.Message),
        _ => null,
    };

    private static FailureMessage OfCode(CoordinationException exception)
    {
        string path = exception.Path ?? exception.Operation;
        return exception.Code switch
        {
            ErrorCode.NoChildrenForEphemerals =>
                new(Tool.ExitCode.ConditionFailed, $"the parent of {path} is ephemeral and cannot have children"),
            ErrorCode.SessionClosedRequireSaslAuth => new(
                Tool.ExitCode.AccessDenied,
                "the server requires a login; use --sasl USER:PASSWORD, --kerberos, or --digest if it allows that"),
            ErrorCode.AuthFailed => new(
                Tool.ExitCode.AccessDenied,
                $"the login with --{(exception.Operation is "sasl" or "kerberos" ? exception.Operation : "digest")} has failed: "
                + exception.Found),
            ErrorCode.InvalidAcl => new(
                Tool.ExitCode.Failure,
                $"the server rejects the ACL for {path}: a scheme or an id is invalid, "
                + "or 'auth::' needs an identity, such as --digest USER:PASSWORD"),
            ErrorCode.MarshallingError when exception.Expected is { } limit => new(
                Tool.ExitCode.Failure, $"the response for {path} is too long: {limit} are allowed; see {RequestLimit.Name}"),
            ErrorCode.BadArguments when exception.Expected is { } limit => new(
                Tool.ExitCode.Failure, $"the request for {path} is too long: {exception.Found}, {limit}; {RequestLimit.Remedy}"),
            ErrorCode.BadArguments =>
                new(Tool.ExitCode.Failure, $"the server rejects the request for {path}: the path or an argument is invalid"),
            ErrorCode.QuotaExceeded => new(Tool.ExitCode.ConditionFailed, $"the write to {path} exceeds a quota"),
            ErrorCode.Unimplemented => new(Tool.ExitCode.Failure, $"the server does not support {exception.Operation}"),
            _ => new(Tool.ExitCode.Failure, exception.Message),
        };
    }
}
