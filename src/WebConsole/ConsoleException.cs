using Coordination.WebConsole.Pages;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole;

/// <summary>Ends a request with an HTTP status and a message for the user.</summary>
internal sealed class ConsoleException(int status, string message) : Exception(message)
{
    public int Status => status;

    /// <summary>ZooKeeper's error, if the server has rejected the request.</summary>
    public ErrorCode? Code { get; init; }

    public static ConsoleException BadRequest(string message) => new(Status400BadRequest, message);

    public static ConsoleException NeedsAdministrator(string action) => new(
        Status403Forbidden,
        $"Only an administrator can {action}. Log in as the superuser, or with the link that 'coordination console-link' prints.");

    /// <summary>Describes the failures that have a cause outside the console; null for all others.</summary>
    public static ConsoleException? Of(Exception exception) => exception switch
    {
        ConsoleException e => e,
        OperationException e => new(StatusOf(e.Kind), Display.Sentence(e.Message)),
        TransactionFailedException e => Of(e.Reason),
        CoordinationException e when Describe(e) is var (status, message) => new(status, message) { Code = e.Code },
        BadHttpRequestException e => new(e.StatusCode, e.Message),
        _ => null,
    };

    private static int StatusOf(FailureKind kind) => kind switch
    {
        FailureKind.Invalid => Status400BadRequest,
        FailureKind.NotFound => Status404NotFound,
        FailureKind.AccessDenied => Status403Forbidden,
        _ => Status409Conflict,
    };

    private static (int, string) Describe(CoordinationException e) => e switch
    {
        NoNodeException { Operation: "create" } => (Status404NotFound, $"The parent of {e.Path} does not exist."),
        NoNodeException => (Status404NotFound, $"{e.Path} does not exist."),
        NodeExistsException => (Status409Conflict, $"{e.Path} exists already."),
        NotEmptyException => (Status409Conflict, $"{e.Path} has children."),
        BadVersionException bad => (Status412PreconditionFailed, $"{e.Path} does not have version {bad.ExpectedVersion}."),
        AccessDeniedException => (Status403Forbidden, $"The ACL of {e.Path} or of its parent does not allow this."),
        AuthenticationFailedException => (Status403Forbidden, $"The server rejects the identity: {e.Message}"),
        ReadOnlyServerException => (Status503ServiceUnavailable, "The server is read-only at the moment."),
        ConnectionLossException { Outcome: RequestOutcome.Unknown }
            or SessionExpiredException { Outcome: RequestOutcome.Unknown } =>
            (Status503ServiceUnavailable, "The connection to the server was lost. A change may have been applied."),
        ConnectionLossException or SessionExpiredException =>
            (Status503ServiceUnavailable, $"The server does not serve clients at the moment: {e.Found ?? e.Message}"),
        { Code: ErrorCode.NoChildrenForEphemerals } =>
            (Status409Conflict, $"The parent of {e.Path} is ephemeral and cannot have children."),
        { Code: ErrorCode.QuotaExceeded } => (Status409Conflict, $"The write to {e.Path} exceeds a quota."),
        { Code: ErrorCode.LimitExceeded } => (Status409Conflict, $"The request for {e.Path} exceeds a limit of the server."),
        { Code: ErrorCode.BadArguments, Expected: { } limit } =>
            (Status413PayloadTooLarge, $"The request is too long for the server: {e.Found}, {limit}."),
        { Code: ErrorCode.BadArguments } =>
            (Status400BadRequest, $"The server rejects {e.Path}: the path has a forbidden character, or belongs to the server."),
        { Code: ErrorCode.InvalidAcl, Operation: "setACL" } =>
            (Status400BadRequest, $"The server rejects the ACL for {e.Path}: it does not know a scheme, or an id is invalid."),
        { Code: ErrorCode.InvalidAcl } => (Status400BadRequest, $"The server rejects the ACL for {e.Path}."),
        _ => (Status503ServiceUnavailable, e.Message),
    };
}
