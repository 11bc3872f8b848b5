using Coordination.Protocol;
using Orleans;

namespace Coordination.Grains;

/// <summary>An operation failed with one of ZooKeeper's error codes.</summary>
[GenerateSerializer]
[Alias("Coordination.ZnodeException")]
public sealed class ZnodeException : Exception, ICoordinationError
{
    /// <summary>Creates the exception.</summary>
    /// <param name="code">ZooKeeper's error code.</param>
    /// <param name="path">The znode, or another subject of the operation.</param>
    /// <param name="zxid">The zxid of the state that caused the error; 0 if it does not depend on the state.</param>
    public ZnodeException(ErrorCode code, string path, long zxid = 0)
        : base($"{code}: {path}")
    {
        Code = code;
        Path = path;
        Zxid = zxid;
    }

    /// <summary>Creates the exception with a detailed reason.</summary>
    /// <param name="code">ZooKeeper's error code.</param>
    /// <param name="path">The znode, or another subject of the operation.</param>
    /// <param name="reason">The reason.</param>
    public ZnodeException(ErrorCode code, string path, string reason)
        : base($"{code}: {path}: {reason}")
    {
        Code = code;
        Path = path;
    }

    internal ZnodeException(ErrorCode code, string path, long zxid, Exception cause)
        : base($"{code}: {cause.Message}", cause)
    {
        Code = code;
        Path = path;
        Zxid = zxid;
    }

    /// <summary>ZooKeeper's error code.</summary>
    [Id(0)]
    public ErrorCode Code { get; }

    /// <summary>The znode, or another subject of the operation.</summary>
    [Id(1)]
    public string Path { get; }

    /// <summary>The zxid of the state that caused the error, which the client has thereby seen; 0 if it does not depend on the
    /// state.</summary>
    [Id(2)]
    public long Zxid { get; }

    /// <summary>The index of the operation that has failed a multi; null if no single operation has.</summary>
    [Id(3)]
    public int? FailedOperation { get; init; }
}
