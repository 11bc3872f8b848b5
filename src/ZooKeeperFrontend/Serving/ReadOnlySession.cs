using Coordination.Protocol;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Serving;

/// <summary>A session that is served read-only, and is not written to the log.</summary>
/// <param name="Password">The password for attaching it again.</param>
/// <param name="IsLocal">Whether only this silo knows the session. Otherwise it is in the log, and its client returns to
/// it.</param>
/// <param name="IsOnFullDisk">Whether the reason is a log that cannot be written. Other clients are served as usual.</param>
/// <param name="Tracked">The session's liveness.</param>
internal sealed record ReadOnlySession(byte[] Password, bool IsLocal, bool IsOnFullDisk, TrackedSession Tracked)
{
    /// <summary>The connection that serves the session; null while its client is disconnected.</summary>
    public ISessionConnection? Connection { get; set; }

    /// <summary>The error of the operations that the session <see cref="Rejects"/>.</summary>
    public ErrorCode Error => IsOnFullDisk ? ErrorCode.SystemError : ErrorCode.NotReadOnly;

    /// <summary>Whether an operation needs the log. ZooKeeper's read-only server rejects the same ones.</summary>
    /// <remarks>On a full disk, restrictions can be listed. A change fails when it is written.</remarks>
    public bool Rejects(OperationCode operation) => WriteDecoder.IsWrite(operation)
        || operation is OperationCode.EndSession or OperationCode.Ticket
        || (operation is OperationCode.Sync or OperationCode.Reconfig or OperationCode.Check or OperationCode.WatchFrom
            or OperationCode.Backup or OperationCode.Restrict && !IsOnFullDisk)
        || (operation == OperationCode.CloseSession && !IsLocal);
}
