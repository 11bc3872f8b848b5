using Coordination.Engine.Log;
using Coordination.Engine.Quotas;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>What the validators share: the state that requests are checked against, and the entry that is being
/// written.</summary>
internal sealed class ValidationContext
{
    // A check of an ACL that needs more comparisons is made once for each entry.
    private const int MaxRepeatedComparisons = 32;
    // More than the fields of fixed length in any change.
    private const int FixedBytesOfChange = 32;

    private readonly Dictionary<(Acl[], Permissions), bool> _checkedAcls = [];
    private readonly bool _areQuotasEnforced;
    // What the scheme auth may still expand to in the entry.
    private long _authBytes;
    private int _operations, _newQuotas;

    public ValidationContext(CoordinationState state, QuotaSettings quotas)
    {
        _areQuotasEnforced = quotas.AreEnforced;
        State = state;
        Changes = new InFlightChanges(state);
        Quotas = new InFlightQuotas(state, Changes, quotas);
        Ephemerals = new InFlightEphemerals(state);
        Reserve = new MemoryReserve(Changes);
    }

    /// <summary>The applied state.</summary>
    public CoordinationState State { get; }

    public InFlightChanges Changes { get; }

    public InFlightQuotas Quotas { get; }

    public InFlightEphemerals Ephemerals { get; }

    public MemoryReserve Reserve { get; }

    /// <summary>The batch that the entry is written to.</summary>
    public BatchWriter Batch { get; private set; } = null!;

    /// <summary>The entry's zxid.</summary>
    public long Zxid { get; private set; }

    /// <summary>The entry's time, in milliseconds since 1970.</summary>
    public long Time { get; private set; }

    /// <inheritdoc cref="WriteValidator.HasRoomToGrow"/>
    public bool HasRoomToGrow { get; set; } = true;

    /// <inheritdoc cref="WriteValidator.HasRoomOnDisk"/>
    public bool HasRoomOnDisk { get; set; } = true;

    // The service's znodes record which silos are alive and which sessions need an owner. They are few for each silo and session,
    // and a cluster that could not write them would not recover from the failure of a silo.
    public bool MayGrow(Caller caller, ReadOnlySpan<byte> path, int dataLength, int aclLength, bool isEphemeral) =>
        (HasRoomToGrow && HasRoomOnDisk) || ReferenceEquals(caller, Caller.Service)
        || Reserve.TryTake(caller, path, dataLength, aclLength, isEphemeral, Time);

    public void BeginEntry(BatchWriter batch, in EntryHeader header)
    {
        Batch = batch;
        Zxid = header.Zxid;
        Time = header.Time;
        batch.BeginEntry(header);
        (_authBytes, _operations, _newQuotas) = (WriteLimits.AuthBytesPerRequest, 1, 0);
        _checkedAcls.Clear();
        Ephemerals.BeginEntry();
        if (HasRoomToGrow && HasRoomOnDisk)
            Reserve.NoteRoom(Time);
    }

    public void BeginMulti(int operations)
    {
        _operations = operations;
        _authBytes += (long)operations * WriteLimits.AuthBytesPerOperation;
    }

    /// <summary>Whether the entry has room for a change whose path, data and ACL have this length.</summary>
    public bool HasRoomFor(long bytes) => Batch.EntryLength + FixedBytesOfChange + bytes <= WriteLimits.MaxEntryBytes;

    /// <summary>Counts a new quota. Returns whether the entry stays within <see cref="WriteLimits.MaxMeasuredZnodes"/>.</summary>
    public bool TryAddQuota() =>
        ++_newQuotas == 1 || _newQuotas * ((long)State.Tree.Count + _operations) <= WriteLimits.MaxMeasuredZnodes;

    /// <inheritdoc cref="AccessRules.Normalize"/>
    public ErrorCode Normalize(Acl[] acls, Caller caller, out Acl[] result) =>
        AccessRules.Normalize(acls, caller.Identities, ref _authBytes, out result);

    /// <summary>Whether an ACL grants a permission to the entry's caller.</summary>
    public bool Allows(Acl[] acls, Permissions needed, Caller caller)
    {
        if ((long)acls.Length * Math.Max(1, caller.Identities.Length) <= MaxRepeatedComparisons)
            return AccessRules.Allows(acls, needed, caller.Identities);
        if (!_checkedAcls.TryGetValue((acls, needed), out bool isAllowed))
            _checkedAcls[(acls, needed)] = isAllowed = AccessRules.Allows(acls, needed, caller.Identities);
        return isAllowed;
    }

    /// <summary>Whether the caller may create, change or delete a znode, if that znode has the limits of a quota.</summary>
    /// <remarks>The znodes below /zookeeper/quota are open by default, as in ZooKeeper. But silos enforce quotas by default, so
    /// every client could stop the writes of a protected subtree, or remove its limit. A quota therefore needs the permission
    /// admin for its subtree. If the subtree does not exist yet, its nearest existing ancestor decides.</remarks>
    public bool AllowsQuotaChange(ReadOnlySpan<byte> path, Caller caller) =>
        !QuotaPath.TryFromLimits(path, out _) || !_areQuotasEnforced
        || Allows(FindNearestAncestor(path[QuotaPath.Root.Length..]).Acls, Permissions.Admin, caller);

    /// <summary>Whether a version is the one that a request expects; -1 expects any.</summary>
    public static bool IsExpected(int expected, int actual) => expected == -1 || expected == actual;

    /// <summary>The error for an invalid path in a create or a delete. ZooKeeper fails with another one for the null path,
    /// because it looks for the parent before it validates the path.</summary>
    public static ErrorCode InvalidPathError(byte[] path) =>
        ReferenceEquals(path, WriteOperation.NullPath) ? ErrorCode.MarshallingError : ErrorCode.BadArguments;

    // A binary search, because a lookup of each ancestor would take quadratic time for a deep path.
    private PendingZnode FindNearestAncestor(ReadOnlySpan<byte> path)
    {
        Changes.TryGetZnode(ZnodePath.Root, out var nearest);
        for (int low = 1, high = path.Length; low <= high;)
        {
            int middle = (low + high) / 2;
            if (Changes.TryGetZnode(ZnodePath.ParentOf(path[..middle]), out var ancestor))
            {
                nearest = ancestor;
                low = middle + 1;
            }
            else
            {
                high = middle - 1;
            }
        }
        return nearest;
    }
}
