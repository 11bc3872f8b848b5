using Coordination.Protocol;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>What a connection does before it looks at the next request.</summary>
internal enum RequestStepKind
{
    /// <summary>Look at the next request, if necessary in a new time slice.</summary>
    Continue,

    /// <summary>Wait for more input: the next request has not arrived in full.</summary>
    Receive,

    /// <summary>Wait until the writes in flight are answered.</summary>
    AwaitWrites,

    /// <summary>Wait until there is room for another write, or for another response.</summary>
    Throttle,

    /// <summary>Wait until the next write is admitted to the pipeline.</summary>
    Admit,

    /// <summary>Release the memory that was reserved for the handled requests, and look at the next one.</summary>
    ReleaseMemory,

    /// <summary>Wait until there is memory for the next request, or for its response.</summary>
    AwaitMemory,

    /// <summary>Wait until no entry is applied in part.</summary>
    AwaitSettled,

    /// <summary>Continue in a new time slice: the next request takes long to decode or to validate.</summary>
    LeaveSocketThread,

    /// <summary>Apply the log up to its tail: the znode of the next read may exist on another silo already.</summary>
    CatchUp,

    /// <summary>Carry out a sync.</summary>
    Sync,

    /// <summary>Answer a token of a SASL login.</summary>
    Sasl,

    /// <summary>Send a chunk of a backup.</summary>
    Backup,

    /// <summary>Send a chunk of the result of a search of the log.</summary>
    History,

    /// <summary>Pass an operator's request on, such as a migrate, a reconfig or a balance.</summary>
    Control,

    /// <summary>Carry out a setWatches.</summary>
    SetWatches,

    /// <summary>Complete a read that is too long to hold the replica's lock throughout.</summary>
    CompleteRead,

    /// <summary>Close the session, then the connection.</summary>
    CloseSession,

    /// <summary>Close the connection.</summary>
    Close,
}

/// <summary>A <see cref="RequestStepKind"/> with its data. At most 16 bytes, so that it is returned in registers.</summary>
internal readonly struct RequestStep
{
    private readonly object? _data;

    private RequestStep(RequestStepKind kind, int xid = 0, object? data = null)
    {
        Kind = kind;
        Xid = xid;
        _data = data;
    }

    public RequestStepKind Kind { get; }

    /// <summary>The xid of a sync, a sasl request, a backup, a search, a control request or a closeSession.</summary>
    public int Xid { get; }

    /// <summary>The length of the write that is to be admitted, of the memory to wait for, or of the large request that is being
    /// received.</summary>
    public int Length => Xid;

    /// <summary>The record of a sync, or the token of a sasl request.</summary>
    public byte[] Record => (byte[])_data!;

    /// <summary>The operation and the record of a control request.</summary>
    public (OperationCode Operation, byte[] Record) ControlRequest => ((OperationCode, byte[]))_data!;

    /// <summary>The number of the chunk of a backup.</summary>
    public int Chunk => (int)_data!;

    /// <summary>The number of the chunk of a search, and the search that the first one begins.</summary>
    public (int Chunk, byte[] Search) HistoryRequest => ((int, byte[]))_data!;

    /// <summary>The watches of a setWatches.</summary>
    public WatchRenewal Watches => (WatchRenewal)_data!;

    /// <summary>The read that is to be completed.</summary>
    public IncrementalRead Read => (IncrementalRead)_data!;

    public static implicit operator RequestStep(RequestStepKind kind) => new(kind);

    public static RequestStep Admit(int length) => new(RequestStepKind.Admit, length);

    public static RequestStep AwaitMemory(int length) => new(RequestStepKind.AwaitMemory, length);

    public static RequestStep ReceiveLarge(int length) => new(RequestStepKind.Receive, length);

    public static RequestStep Sync(int xid, byte[] record) => new(RequestStepKind.Sync, xid, record);

    public static RequestStep Sasl(int xid, byte[] token) => new(RequestStepKind.Sasl, xid, token);

    public static RequestStep Backup(int xid, int chunk) => new(RequestStepKind.Backup, xid, chunk);

    public static RequestStep History(int xid, int chunk, byte[] search) => new(RequestStepKind.History, xid, (chunk, search));

    public static RequestStep Control(RequestHeader header, byte[] record) =>
        new(RequestStepKind.Control, header.Xid, (header.Operation, record));

    public static RequestStep CloseSession(int xid) => new(RequestStepKind.CloseSession, xid);

    public static RequestStep SetWatches(WatchRenewal watches) => new(RequestStepKind.SetWatches, data: watches);

    public static RequestStep Complete(IncrementalRead read) => new(RequestStepKind.CompleteRead, data: read);
}
