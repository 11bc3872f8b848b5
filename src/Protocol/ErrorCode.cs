namespace Coordination.Protocol;

/// <summary>ZooKeeper's error codes.</summary>
/// <remarks>Clients may fail on unknown codes. So only the responses to extensions contain others than ZooKeeper's.</remarks>
public enum ErrorCode
{
    /// <summary>No error.</summary>
    Ok = 0,

    /// <summary>The server failed for a reason that is independent of the request.</summary>
    SystemError = -1,

    /// <summary>In the results of a failed multi: an operation after the failed one.</summary>
    RuntimeInconsistency = -2,

    /// <summary>The data is inconsistent.</summary>
    DataInconsistency = -3,

    /// <summary>The connection was lost. Servers do not send it.</summary>
    ConnectionLoss = -4,

    /// <summary>The record of the request is malformed.</summary>
    MarshallingError = -5,

    /// <summary>The server does not support the operation.</summary>
    Unimplemented = -6,

    /// <summary>The operation took too long.</summary>
    OperationTimeout = -7,

    /// <summary>An argument is invalid: for example, the path or the create mode.</summary>
    BadArguments = -8,

    /// <summary>The session does not exist.</summary>
    UnknownSession = -12,

    /// <summary>After a reconfig, the servers that run would be no majority.</summary>
    NewConfigNoQuorum = -13,

    /// <summary>Another reconfig is in progress.</summary>
    ReconfigInProgress = -14,

    /// <summary>The znode does not exist.</summary>
    NoNode = -101,

    /// <summary>The client does not have the permission.</summary>
    NoAuth = -102,

    /// <summary>The expected version is not the current one.</summary>
    BadVersion = -103,

    /// <summary>An ephemeral znode cannot have children.</summary>
    NoChildrenForEphemerals = -108,

    /// <summary>The znode already exists.</summary>
    NodeExists = -110,

    /// <summary>The znode has children.</summary>
    NotEmpty = -111,

    /// <summary>The session has expired or was closed.</summary>
    SessionExpired = -112,

    /// <summary>The ACL is empty or invalid.</summary>
    InvalidAcl = -114,

    /// <summary>The authentication failed. The server closes the connection.</summary>
    AuthFailed = -115,

    /// <summary>The session is attached to another connection.</summary>
    SessionMoved = -118,

    /// <summary>The server is read-only and does not accept writes.</summary>
    NotReadOnly = -119,

    /// <summary>The watch is not set.</summary>
    NoWatcher = -121,

    /// <summary>The request took too long.</summary>
    RequestTimeout = -122,

    /// <summary>Clients cannot change the ensemble.</summary>
    ReconfigDisabled = -123,

    /// <summary>The server requires another authentication. It closes the connection.</summary>
    SessionClosedRequireSaslAuth = -124,

    /// <summary>The write exceeds a quota. Clients before ZooKeeper 3.7 crash on this code.</summary>
    QuotaExceeded = -125,

    /// <summary>The server is overloaded and has not executed the request.</summary>
    ThrottledOperation = -127,

    /// <summary>The request exceeds a limit of the server and was not executed. Only in responses to extensions.</summary>
    LimitExceeded = -7001,

    /// <summary>The server no longer has the requested history. Only in responses to extensions.</summary>
    HistoryLost = -7002,

    /// <summary>The request repeats a write that was rejected, for a reason that the server no longer knows. It was not
    /// executed. Only in responses to extensions.</summary>
    WasRefused = -7003,
}
