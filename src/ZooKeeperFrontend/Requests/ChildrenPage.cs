using Coordination.Engine;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>Answers getChildrenPage: a part of the list of children as of a zxid.</summary>
/// <remarks>The caller holds the replica's lock, and no entry is applied in part.</remarks>
internal static class ChildrenPage
{
    /// <summary>The length of a page after which no further child is added.</summary>
    public const int MaxBytes = 256 * 1024;

    private const int MaxChildren = 1024;
    private const int LatestZxid = -1;
    private const int WithData = 1;
    private const int WithStat = 2;

    private enum ChildState
    {
        AsOfZxid,
        SetSince,
        DeletedSince,
        NotReadable,
    }

    /// <summary>Estimates the length of a page from the present children.</summary>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public static long Measure(JuteReader record, ZnodeTree tree)
    {
        var parent = tree.Find(record.ReadUtf8());
        var children = (parent?.Children ?? ZnodeChildren.None).After(record.ReadUtf8());
        int max = Math.Min(record.ReadInt(), MaxChildren);
        int fields = record.ReadInt();
        long bytes = 0;
        for (int count = 0; count < max && bytes <= MaxBytes && children.MoveNext(); count++)
        {
            bytes += (3 * sizeof(int)) + children.Current.Name.Length;
            bytes += (fields & WithData) == 0 ? 0 : children.Current.Data.Length;
            bytes += (fields & WithStat) == 0 ? 0 : Stat.EncodedLength;
        }
        return bytes;
    }

    /// <exception cref="MalformedRecordException">The record cannot be decoded; nothing was written.</exception>
    public static void WriteFrame(
        JuteBuffer buffer, RequestHeader header, ref JuteReader record, CoordinationState state, Identity[] identities,
        ChildListCache childLists)
    {
        var path = record.ReadUtf8(out bool isNull);
        byte[] after = record.ReadUtf8().ToArray();
        int max = record.ReadInt();
        int fields = record.ReadInt();
        long zxid = record.ReadLong();
        if (zxid == LatestZxid)
            zxid = state.LastZxid;
        var node = state.Tree.Find(path);
        var error = isNull ? ErrorCode.MarshallingError
            : max < 1 || (fields & ~(WithData | WithStat)) != 0 ? ErrorCode.BadArguments
            : ReadResponse.CheckRead(node, state, identities);
        ChildList? list = null;
        if (error == ErrorCode.Ok && (list = ChildrenAt(node!, zxid, state, identities, childLists)) is null)
            error = ErrorCode.HistoryLost;
        int start = ResponseFrame.Begin(buffer, header.Xid, state.LastZxid, error);
        if (error == ErrorCode.Ok)
        {
            buffer.WriteLong(zxid);
            buffer.WriteInt(list!.Children.Count);
            var page = new Page(state, identities, node!, zxid, fields);
            if (!page.Write(buffer, list.Children.After(after), Math.Min(max, MaxChildren)))
                childLists.Add(node!, zxid, list);
        }
        ResponseFrame.End(buffer, start);
    }

    private static ChildList? ChildrenAt(
        Znode node, long zxid, CoordinationState state, Identity[] identities, ChildListCache childLists)
    {
        // Another client may have begun the list, so the ACL of that time applies, too.
        if (childLists.Find(node, zxid) is { } kept && AccessRules.Allows(kept.Acl, Permissions.Read, identities))
            return kept;
        // The current list is also that of an earlier zxid if no child was created or deleted since.
        return node.Stat.Pzxid <= zxid && zxid <= state.LastZxid
            ? new ChildList(node.Children.TakeSnapshot(), state.Tree.Acls.ArrayOf(node.AclId))
            : null;
    }

    private readonly ref struct Page(
        CoordinationState state, ReadOnlySpan<Identity> identities, Znode parent, long zxid, int fields)
    {
        private readonly ReadOnlySpan<Identity> _identities = identities;

        // Returns whether the page contains the last child.
        public bool Write(JuteBuffer buffer, IEnumerable<Znode> children, int max)
        {
            int start = buffer.Length;
            buffer.WriteBool(true);
            buffer.WriteInt(0);
            int count = 0;
            bool isLast = true;
            byte[] prefix = PrefixOf(parent);
            foreach (var child in children)
            {
                if (count == max || (count > 0 && buffer.Length - start > MaxBytes))
                {
                    isLast = false;
                    break;
                }
                Write(buffer, child, prefix);
                count++;
            }
            buffer.WriteByteAt(start, isLast ? (byte)1 : (byte)0);
            buffer.WriteIntAt(start + 1, count);
            return isLast;
        }

        private void Write(JuteBuffer buffer, Znode child, byte[] prefix)
        {
            var childState = StateOf(child, prefix);
            buffer.WriteBuffer(child.Name);
            buffer.WriteInt((int)childState);
            if (childState is ChildState.DeletedSince or ChildState.NotReadable)
                return;
            if ((fields & WithData) != 0)
                ReadResponse.WriteData(buffer, child);
            if ((fields & WithStat) != 0)
                child.Stat.Write(buffer);
        }

        private ChildState StateOf(Znode child, byte[] prefix)
        {
            // A deleted znode no longer has a valid ACL id.
            if (parent.Stat.Pzxid > zxid && !ReferenceEquals(state.Tree.Find([.. prefix, .. child.Name]), child))
                return ChildState.DeletedSince;
            if (fields != 0 && !AccessRules.Allows(state.Tree.Acls[child.AclId], Permissions.Read, _identities))
                return ChildState.NotReadable;
            return child.Stat.Mzxid > zxid ? ChildState.SetSince : ChildState.AsOfZxid;
        }

        private static byte[] PrefixOf(Znode parent)
        {
            byte[] path = parent.GetPath();
            return ZnodePath.IsRoot(path) ? path : [.. path, (byte)'/'];
        }
    }
}
