using System.Globalization;
using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>The znode, or the parent of the znode to be created, does not exist.</summary>
public sealed class NoNodeException : CoordinationException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="operation">The operation: <c>create</c>, <c>setData</c>.</param>
    /// <param name="path">The znode's path.</param>
    public NoNodeException(string operation, string? path)
        : base(ErrorCode.NoNode, operation, path, "a znode", "none")
    {
    }

    /// <summary>Creates the exception for a missing root.</summary>
    /// <param name="operation">The operation: <c>create</c>, <c>setData</c>.</param>
    /// <param name="path">The znode's path.</param>
    /// <param name="root">The root of the connection string.</param>
    internal NoNodeException(string operation, string? path, string root)
        : base(
            ErrorCode.NoNode, operation, path, $"the root {root} of the connection string",
            "none; EnsurePathAsync(\"/\") creates it")
    {
    }
}

/// <summary>The znode already exists.</summary>
/// <param name="operation">The operation: <c>create</c>, <c>setData</c>.</param>
/// <param name="path">The znode's path.</param>
public sealed class NodeExistsException(string operation, string? path)
    : CoordinationException(ErrorCode.NodeExists, operation, path, "no znode", "one");

/// <summary>The znode cannot be deleted, because it has children.</summary>
/// <param name="operation">The operation: <c>create</c>, <c>setData</c>.</param>
/// <param name="path">The znode's path.</param>
public sealed class NotEmptyException(string operation, string? path)
    : CoordinationException(ErrorCode.NotEmpty, operation, path, "no children", "some");

/// <summary>The znode has another version than expected: another client has changed it.</summary>
/// <param name="operation">The operation: <c>create</c>, <c>setData</c>.</param>
/// <param name="path">The znode's path.</param>
/// <param name="expectedVersion">The version in the request.</param>
public sealed class BadVersionException(string operation, string? path, int expectedVersion) : CoordinationException(
    ErrorCode.BadVersion, operation, path, string.Create(CultureInfo.InvariantCulture, $"version {expectedVersion}"), "another")
{
    /// <summary>The version in the request.</summary>
    public int ExpectedVersion { get; } = expectedVersion;
}

/// <summary>The ACL does not grant the permission to any identity of the connection.</summary>
public sealed class AccessDeniedException : CoordinationException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="operation">The operation: <c>create</c>, <c>setData</c>.</param>
    /// <param name="path">The znode's path.</param>
    public AccessDeniedException(string operation, string? path)
        : this(operation, path, "the permission", "no identity of the session that has it")
    {
    }

    internal AccessDeniedException(string operation, string? path, string expected, string found)
        : base(ErrorCode.NoAuth, operation, path, expected, found)
    {
    }

    /// <summary>Why a new znode cannot get the ACL of its parent; null for any other cause.</summary>
    internal string? UncopiedBecause { get; init; }
}

/// <summary>A write that requires a lock was rejected, because the lock was no longer held.</summary>
/// <param name="path">The path of the lock's znode.</param>
/// <param name="fencingToken">The zxid of the lock's znode.</param>
public sealed class LockLostException(string path, long fencingToken) : CoordinationException(
    ErrorCode.NoNode, "check", path, string.Create(CultureInfo.InvariantCulture, $"the znode created at zxid 0x{fencingToken:x}"),
    "none, or a different one")
{
    /// <summary>The zxid of the lock's znode.</summary>
    public long FencingToken { get; } = fencingToken;
}
