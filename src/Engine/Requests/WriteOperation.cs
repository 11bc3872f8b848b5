using Coordination.Protocol;

namespace Coordination.Engine.Requests;

/// <summary>A write that a client, or the service itself, requests.</summary>
/// <remarks>Paths are absolute and in UTF-8. An expected version of -1 matches any version.</remarks>
internal abstract class WriteOperation
{
    private protected WriteOperation()
    {
    }

    /// <summary>Represents a null path, for which ZooKeeper has other errors than for an empty one. Compare it by
    /// reference.</summary>
    public static byte[] NullPath { get; } = new byte[0];

    /// <summary>Releases its <see cref="Payload"/>s. It cannot be validated or encoded afterwards.</summary>
    public virtual void ReleaseData()
    {
    }
}

/// <summary>create, create2, createContainer or createTTL.</summary>
internal sealed class CreateOperation(byte[] path, Payload data, Acl[] acls, int flags, bool returnsStat) : WriteOperation
{
    /// <summary>The <see cref="Flags"/> of a claim of a queue's first free element; not in a multi.</summary>
    public const int ClaimMode = 7000;

    /// <summary>Elements with longer names are not claimed, so that the response has a limit.</summary>
    public const int MaxClaimedName = 255;

    public CreateOperation(byte[] path, byte[]? data, Acl[] acls, int flags, bool returnsStat)
        : this(path, new Payload(data), acls, flags, returnsStat)
    {
    }

    /// <summary>The path, without the suffix of a sequential znode.</summary>
    public byte[] Path { get; } = path;

    public Payload Data => data;

    public Acl[] Acls { get; } = acls;

    /// <summary>A <see cref="CreateMode"/>, not validated.</summary>
    public int Flags { get; } = flags;

    /// <summary>Whether the response contains the Stat, as that of create2 does.</summary>
    public bool ReturnsStat { get; } = returnsStat;

    /// <summary>Whether the operation is createContainer, which creates a container whatever the mode.</summary>
    public bool IsContainer { get; init; }

    /// <summary>The time to live in milliseconds, not validated; null if the operation is not createTTL.</summary>
    public long? TimeToLive { get; init; }

    public override void ReleaseData() => Payload.Release(ref data);
}

internal sealed class SetDataOperation(byte[] path, Payload data, int version) : WriteOperation
{
    public SetDataOperation(byte[] path, byte[]? data, int version)
        : this(path, new Payload(data), version)
    {
    }

    public byte[] Path { get; } = path;

    public Payload Data => data;

    public int Version { get; } = version;

    public override void ReleaseData() => Payload.Release(ref data);
}

internal sealed class SetAclOperation(byte[] path, Acl[] acls, int version) : WriteOperation
{
    public byte[] Path { get; } = path;

    public Acl[] Acls { get; } = acls;

    /// <summary>The expected version of the ACL.</summary>
    public int Version { get; } = version;
}

internal sealed class DeleteOperation(byte[] path, int version) : WriteOperation
{
    public byte[] Path { get; } = path;

    public int Version { get; } = version;
}

/// <summary>Deletes a znode and all its descendants, atomically and with one zxid.</summary>
/// <remarks>Each deletion needs the same permission as a delete of its own. Watches fire as for single deletes, children before
/// their parents.</remarks>
internal sealed class DeleteTreeOperation(byte[] path, int version) : WriteOperation
{
    /// <summary>The maximum number of znodes. If there are more, nothing is deleted.</summary>
    public const int MaxZnodes = 10_000;

    /// <summary>The maximum total length of their paths.</summary>
    public const int MaxPathBytes = 8 << 20;

    public byte[] Path { get; } = path;

    /// <summary>The expected version of the top znode.</summary>
    public int Version { get; } = version;
}

/// <summary>Checks the version of a znode; only in a multi.</summary>
internal sealed class CheckOperation(byte[] path, int version) : WriteOperation
{
    public byte[] Path { get; } = path;

    public int Version { get; } = version;

    /// <summary>The expected czxid, which identifies the znode of a lock; null for any.</summary>
    public long? Czxid { get; init; }
}

/// <summary>Executes several writes and checks atomically and with one zxid. Each sees the effects of those before
/// it.</summary>
internal sealed class MultiOperation(WriteOperation[] operations) : WriteOperation
{
    public WriteOperation[] Operations { get; } = operations;

    public override void ReleaseData()
    {
        foreach (var operation in Operations)
            operation.ReleaseData();
    }
}

/// <summary>Opens a session that the silo owns.</summary>
internal sealed class OpenSessionOperation(long sessionId, byte[] password, int timeoutMilliseconds, Guid silo) : WriteOperation
{
    public long SessionId { get; } = sessionId;

    public byte[] Password { get; } = password;

    public int TimeoutMilliseconds { get; } = timeoutMilliseconds;

    /// <summary>The incarnation of the silo.</summary>
    public Guid Silo { get; } = silo;
}

/// <summary>Attaches an open session to another connection, and makes the silo its owner.</summary>
internal sealed class AttachSessionOperation(long sessionId, byte[] password, int timeoutMilliseconds, Guid silo) : WriteOperation
{
    public long SessionId { get; } = sessionId;

    public byte[] Password { get; } = password;

    public int TimeoutMilliseconds { get; } = timeoutMilliseconds;

    /// <summary>The incarnation of the silo.</summary>
    public Guid Silo { get; } = silo;

    /// <summary>The last zxid that was applied when the client connected. If the session was attached after it, the operation
    /// fails with <see cref="ErrorCode.SessionMoved"/>, so that it cannot take the session from a newer connection.</summary>
    public long Seen { get; init; } = long.MaxValue;
}

/// <summary>Closes a session and deletes its ephemerals.</summary>
internal sealed class CloseSessionOperation(long sessionId, long? attachZxid) : WriteOperation
{
    public long SessionId { get; } = sessionId;

    /// <summary>For an expiry, the attachment that timed out: if the session was attached again, it stays open. Null for
    /// any.</summary>
    public long? AttachZxid { get; } = attachZxid;
}

/// <summary>Takes a block of numbers from a named counter.</summary>
internal sealed class TakeNumbersOperation(string counter, int count) : WriteOperation
{
    public string Counter { get; } = counter;

    public int Count { get; } = count;
}

/// <summary>Removes a container without children, or a znode whose time to live has passed. Requested by the service.</summary>
internal sealed class RemoveUnusedOperation(byte[] path, long maxNeverUsed = 0) : WriteOperation
{
    public byte[] Path { get; } = path;

    /// <summary>How long a container that never had a child is kept, in milliseconds; 0 for ever.</summary>
    public long MaxNeverUsed { get; } = maxNeverUsed;
}

/// <summary>Raises the format level, so that later entries may use it. Requested by the service.</summary>
internal sealed class RaiseFormatLevelOperation(int level) : WriteOperation
{
    public int Level { get; } = level;
}
