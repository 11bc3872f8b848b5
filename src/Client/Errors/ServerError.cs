using System.Text;
using Coordination.Protocol;

namespace Coordination.Client.Errors;

/// <summary>Converts the error codes of servers to exceptions.</summary>
internal static class ServerError
{
    /// <summary>Reads the text with which a silo can explain a <see cref="ErrorCode.SystemError"/>; null if there is
    /// none.</summary>
    internal static string? ReadCause(ErrorCode code, JuteReader body)
    {
        if (code != ErrorCode.SystemError || body.Remaining <= sizeof(int) || body.ReadInt() != body.Remaining)
            return null;
        return Encoding.UTF8.GetString(body.Take(body.Remaining));
    }

    /// <summary>Creates the exception for a write that was sent again, and that the first attempt may have applied.</summary>
    internal static CoordinationException ToRetryException(
        ErrorCode code, string operation, string? path, int? expectedVersion, string? missingRoot) => code switch
    {
        ErrorCode.SessionExpired => new SessionExpiredException(operation, path, RequestOutcome.Unknown),
        ErrorCode.SystemError => new ConnectionLossException(operation, path, RequestOutcome.Unknown),
        _ => ToException(code, operation, path, expectedVersion, missingRoot),
    };

    /// <summary>Creates the exception for an error code. <paramref name="missingRoot"/> is the root of the connection string, if
    /// <see cref="ErrorCode.NoNode"/> means that it does not exist.</summary>
    internal static CoordinationException ToException(
        ErrorCode code, string operation, string? path, int? expectedVersion = null, string? missingRoot = null) => code switch
    {
        ErrorCode.NoNode when missingRoot is not null => new NoNodeException(operation, path, missingRoot),
        ErrorCode.NoNode => new NoNodeException(operation, path),
        ErrorCode.NodeExists => new NodeExistsException(operation, path),
        ErrorCode.BadVersion => new BadVersionException(operation, path, expectedVersion ?? -1),
        ErrorCode.NotEmpty => new NotEmptyException(operation, path),
        ErrorCode.NoAuth => new AccessDeniedException(operation, path),
        ErrorCode.SessionExpired => new SessionExpiredException(operation, path),
        ErrorCode.SessionMoved => new ConnectionLossException(operation, path, RequestOutcome.NotSent),
        ErrorCode.NotReadOnly => new ReadOnlyServerException(operation, path),
        ErrorCode.WasRefused => new WriteRefusedException(operation, path),
        ErrorCode.AuthFailed => new AuthenticationFailedException(operation, "rejected credentials"),
        _ => new CoordinationException(code, operation, path),
    };
}
