namespace Coordination.Protocol;

/// <summary>A failed request: the client's <c>CoordinationException</c>, or the <c>ZnodeException</c> of the grains.</summary>
public interface ICoordinationError
{
    /// <summary>The error code of the ZooKeeper protocol.</summary>
    ErrorCode Code { get; }

    /// <summary>The znode, or another subject of the request; null if it has none.</summary>
    string? Path { get; }
}
