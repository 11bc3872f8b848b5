using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>A request failed, or its outcome is unknown.</summary>
/// <remarks>Frequent errors have subclasses. All others are distinguished by their <see cref="Code"/>.</remarks>
public class CoordinationException : Exception, ICoordinationError
{
    /// <summary>Creates an exception with the expected and the actual state.</summary>
    /// <param name="code">The error code of the ZooKeeper protocol.</param>
    /// <param name="operation">The operation: <c>create</c>, <c>setData</c>.</param>
    /// <param name="path">The znode's path; null if the request has none.</param>
    /// <param name="expected">What the request expected; null if not applicable.</param>
    /// <param name="found">What the server found; null if not applicable.</param>
    /// <param name="innerException">The cause.</param>
    public CoordinationException(
        ErrorCode code, string operation, string? path, string? expected = null, string? found = null,
        Exception? innerException = null)
        : base(Describe(code, operation, path, expected, found), innerException)
    {
        Code = code;
        Operation = operation;
        Path = path;
        Expected = expected;
        Found = found;
    }

    /// <summary>The error code of the ZooKeeper protocol.</summary>
    public ErrorCode Code { get; }

    /// <summary>The operation: <c>create</c>, <c>setData</c>.</summary>
    public string Operation { get; }

    /// <summary>The path as the caller passed it, without the root of the connection string; null if the request has
    /// none.</summary>
    public string? Path { get; }

    /// <summary>A description of what the request expected; null if not applicable.</summary>
    public string? Expected { get; }

    /// <summary>A description of what the server found; null if not applicable.</summary>
    public string? Found { get; }

    private static string Describe(ErrorCode code, string operation, string? path, string? expected, string? found)
    {
        string what = path is null ? operation : $"{operation} {path}";
        return (expected, found) switch
        {
            (null, null) when code == ErrorCode.SystemError =>
                $"{what}: {code}; a server may be above its memory limit, have a full disk, or lack its database",
            (null, null) => $"{what}: {code}",
            (null, _) when code == ErrorCode.SystemError => $"{what}: {code}, because {found}",
            (null, _) => $"{what}: {code}, found {found}",
            (_, null) => $"{what}: {code}, expected {expected}",
            _ => $"{what}: {code}, expected {expected}, found {found}",
        };
    }
}
