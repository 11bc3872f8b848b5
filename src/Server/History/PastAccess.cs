using Coordination.Engine;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>What a reader receives of a change in the log.</summary>
internal enum PastVisibility
{
    Full,

    /// <summary>An ACL is unknown, but the path is no secret to the reader.</summary>
    WithoutData,

    /// <summary>Nothing, although the reader could, or perhaps could, read the znode then. A stream must report the gap.</summary>
    Gap,

    /// <summary>Nothing, as at the time of the change.</summary>
    Hidden,
}

/// <summary>The rule for all reads of the past: both the ACL at the time of a change and the present one must allow reading.
/// </summary>
/// <remarks>
/// <para>The present ACL is that of the znode at the path. If the changed znode was deleted, its last ACL applies,
/// too, so that neither a deletion nor a new creation reveals anything. If no znode has the path, the nearest ancestor applies,
/// unless its ACL is still that of the time of the change: ACLs are not inherited.</para>
/// <para>An instance serves one request, and decides on changes in the order of the log.</para>
/// <para>A change whose earlier ACL is unknown still reveals a name. So it is reported only if the client has asked for that path,
/// may read the znode that has the path now, or may read a parent whose ACL has not changed since.</para></remarks>
internal sealed class PastAccess(ILog log, Replica replica, PastScope scope, long maxCost, LogReadRoom.Lease lease)
{
    private readonly LaterAcls _later = new(log, scope, maxCost, lease);

    /// <summary>Whether the current tree leaves it possible that the reader sees a change. Does not read the log.</summary>
    /// <param name="zxid">Its zxid, which the replica has applied.</param>
    /// <param name="needsPastAcl">Whether the ACL at the time of the change can differ from the present one.</param>
    public bool MayBeVisible(ReadOnlySpan<byte> path, long zxid, out bool needsPastAcl)
    {
        needsPastAcl = false;
        if (scope.IsSuperuser)
            return true;
        var now = ReadPresent(path, zxid);
        bool isAtPath = now.Length == path.Length;
        needsPastAcl = !isAtPath || now.Czxid >= zxid || now.MayHaveNewAcl;
        return now.Allows || (!isAtPath && now.Czxid <= zxid);
    }

    /// <summary>Whether the reader may list the ancestors of a path that exist now, from the top of its scope. This is the part of
    /// <see cref="AncestorAcls"/> that does not read the log.</summary>
    public bool MayListNow(ReadOnlySpan<byte> path)
    {
        if (scope.IsSuperuser || path.Length == scope.Top.Length)
            return true;
        using (replica.Lock.EnterRead())
        {
            var tree = replica.State.Tree;
            var name = ZnodePath.ParentOf(path);
            var node = tree.Find(name) ?? tree.Find(name = FindNearestAncestor(tree, name));
            for (; node is not null && Math.Max(1, name.Length) >= scope.Top.Length; node = node.Parent)
            {
                if (!scope.Allows(tree.Acls[node.AclId]))
                    return false;
                name = ZnodePath.ParentOf(name);
            }
            return true;
        }
    }

    /// <summary>Decides what the reader receives of a change.</summary>
    /// <param name="zxid">Its zxid, which the replica has applied.</param>
    /// <param name="position">The position of its row.</param>
    /// <param name="allowedThen">Whether the ACL after the change, or before a deletion, allows reading; null if unknown.</param>
    /// <param name="cancellationToken">Cancels the search of the log.</param>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async ValueTask<PastVisibility> DecideAsync(
        byte[] path, long zxid, long position, bool? allowedThen, CancellationToken cancellationToken)
    {
        if (scope.IsSuperuser)
            return PastVisibility.Full;
        if (allowedThen == false)
            return PastVisibility.Hidden;
        var now = ReadPresent(path, zxid);
        bool isAtPath = now.Length == path.Length;
        // With the same zxid, a multi may have replaced the znode. That matters only if the ACL is not known from the log.
        bool existedThen = now.Czxid < zxid || (now.Czxid == zxid && allowedThen == true);
        if (isAtPath && existedThen && allowedThen == true)
            return now.Allows ? PastVisibility.Full : PastVisibility.Gap;

        // After the tree was read, so that the search includes every ACL that the tree has shown.
        if (now.LastAclZxid >= zxid && (now.MayHaveNewAcl || !(isAtPath && existedThen)))
            await _later.ReadAsync(position, now.LastAclZxid, cancellationToken);
        bool isUnchanged = existedThen && (!now.MayHaveNewAcl || _later.WasSet(path.AsSpan(0, now.Length), zxid) == false);
        if (isAtPath && isUnchanged)
            return now.Allows ? PastVisibility.Full : PastVisibility.Hidden;
        bool? wasClosed = now.LastAclZxid >= zxid ? WasClosedBeforeDeletion(path, now.SurvivorLength, zxid) : false;
        if (wasClosed == true || !(now.Allows || isUnchanged))
            return PastVisibility.Gap;
        if (allowedThen == true && wasClosed == false)
            return PastVisibility.Full;

        // The name is no secret if the reader has given it, may read a znode with it, or could list it in the parent.
        bool isParent = now.Length == Math.Max(1, ZnodePath.ParentOf(path).Length);
        bool knowsName = isAtPath || path.Length == scope.Top.Length || (isParent && isUnchanged);
        return knowsName && now.Allows ? PastVisibility.WithoutData : PastVisibility.Gap;
    }

    // A binary search, because a lookup hashes the whole path. One for each ancestor would be quadratic in the depth.
    private static ReadOnlySpan<byte> FindNearestAncestor(ZnodeTree tree, ReadOnlySpan<byte> missing)
    {
        // The length of an ancestor that exists; 0 is the root.
        int existing = 0;
        while (missing.LastIndexOf((byte)'/') is var parent && parent > existing)
        {
            int middle = (existing + 1 + parent) / 2;
            var ancestor = missing[..(middle + missing[middle..].IndexOf((byte)'/'))];
            if (tree.Find(ancestor) is null)
                missing = ancestor;
            else
                existing = ancestor.Length;
        }
        return missing[..existing];
    }

    // Whether the znode, or an ancestor that was deleted as well, has lost the reader's permission since. Null if unknown.
    private bool? WasClosedBeforeDeletion(ReadOnlySpan<byte> path, int survivorLength, long zxid)
    {
        bool? wasClosed = false;
        for (; path.Length > survivorLength; path = ZnodePath.ParentOf(path))
            wasClosed |= _later.WasClosed(path, zxid);
        return wasClosed;
    }

    private Present ReadPresent(ReadOnlySpan<byte> path, long zxid)
    {
        using (replica.Lock.EnterRead())
        {
            var tree = replica.State.Tree;
            var node = tree.Find(path) ?? tree.Find(path = FindNearestAncestor(tree, path))!;
            var survivor = path;
            for (var newer = node; newer.Czxid >= zxid && newer.Parent is { } parent; newer = parent)
                survivor = ZnodePath.ParentOf(survivor);
            return new Present(
                Math.Max(1, path.Length), node.Czxid, scope.Allows(tree.Acls[node.AclId]),
                node.Aversion != 0 && tree.LastAclZxid >= zxid, Math.Max(1, survivor.Length), tree.LastAclZxid);
        }
    }

    /// <summary>The znode that has the path of a change now, or else its nearest ancestor.</summary>
    /// <param name="Length">The length of its path.</param>
    /// <param name="Czxid">The zxid of its creation.</param>
    /// <param name="Allows">Whether the reader may read it.</param>
    /// <param name="MayHaveNewAcl">False if its ACL was certainly not set since the change.</param>
    /// <param name="SurvivorLength">The length of the longest part of the path whose znode is older than the change.</param>
    /// <param name="LastAclZxid">No ACL of the tree was set after this zxid.</param>
    private readonly record struct Present(
        int Length, long Czxid, bool Allows, bool MayHaveNewAcl, int SurvivorLength, long LastAclZxid);
}

/// <summary>Which client reads the past of which znodes.</summary>
/// <param name="Top">The path in UTF-8.</param>
/// <param name="IsRecursive">Whether the descendants are included.</param>
/// <param name="Reader">The identities to which the ACLs apply.</param>
internal sealed record PastScope(byte[] Top, bool IsRecursive, Identity[] Reader)
{
    public bool IsSuperuser { get; } = AccessRules.IsSuperuser(Reader);

    public bool Includes(ReadOnlySpan<byte> path) => IsRecursive ? ZnodePath.IsAtOrBelow(path, Top) : path.SequenceEqual(Top);

    public bool Allows(ReadOnlySpan<Acl> acl) => AccessRules.Allows(acl, Permissions.Read, Reader);

    public bool AllowsEncoded(ReadOnlyMemory<byte> acl) => Allows(AclTable.Decode(acl.Span));
}
