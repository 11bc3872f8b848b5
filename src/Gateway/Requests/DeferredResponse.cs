using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Gateway.Requests;

/// <summary>A long response whose header was written under the replica's lock, and whose record, from a snapshot of the same
/// moment, is written without it.</summary>
/// <param name="start">The position of the frame in the buffer.</param>
/// <param name="retainedBytes">The memory that the snapshot retains if the tree changes.</param>
internal abstract class DeferredResponse(int start, long retainedBytes)
{
    public long RetainedBytes => retainedBytes;

    /// <summary>Receives the length of the record, when that is written.</summary>
    public Action<int>? Encoded { get; set; }

    /// <summary>Estimates the memory of a snapshot of znodes: its table of chunks, and one chunk that the next write copies.
    /// </summary>
    public static long RetainedByList(int count) => count / 16 + 2048;

    /// <summary>Writes the rest of the frame.</summary>
    /// <param name="buffer">The buffer that ends with the header of the frame.</param>
    public void WriteRest(JuteBuffer buffer)
    {
        int before = buffer.Length;
        WriteRecord(buffer);
        ResponseFrame.End(buffer, start);
        Encoded?.Invoke(buffer.Length - before);
    }

    protected abstract void WriteRecord(JuteBuffer buffer);
}

/// <summary>The response to a getChildren, or, with a Stat, to a getChildren2.</summary>
internal sealed class ChildrenResponse(int start, ZnodeChildren.Snapshot children, Stat? stat)
    : DeferredResponse(start, RetainedByList(children.Count))
{
    public static void WriteNames(JuteBuffer buffer, ZnodeChildren.Snapshot children)
    {
        buffer.WriteInt(children.Count);
        foreach (var child in children.Children)
            buffer.WriteBuffer(child.Name);
    }

    protected override void WriteRecord(JuteBuffer buffer)
    {
        WriteNames(buffer, children);
        stat?.Write(buffer);
    }
}

/// <summary>The response to a getData.</summary>
internal sealed class DataResponse(int start, ReadOnlyMemory<byte> data, Stat stat) : DeferredResponse(start, data.Length)
{
    protected override void WriteRecord(JuteBuffer buffer)
    {
        buffer.WriteBuffer(data.Span);
        stat.Write(buffer);
    }
}

/// <summary>The response to a getAcl.</summary>
internal sealed class AclResponse(int start, Acl[] acl, int encodedLength, bool maySet, Stat stat)
    : DeferredResponse(start, encodedLength)
{
    public static void WriteAcl(JuteBuffer buffer, Acl[] acl, bool maySet) =>
        AclVector.Write(buffer, maySet ? acl : AccessRules.Mask(acl));

    protected override void WriteRecord(JuteBuffer buffer)
    {
        WriteAcl(buffer, acl, maySet);
        stat.Write(buffer);
    }
}
