using Coordination.Protocol;

namespace Coordination.Client.Requests;

/// <summary>Reads a page of a znode's children with their data and Stat: the extension <c>getChildrenPage</c>.</summary>
internal sealed class ChildrenPageRequest(string chroot, string clientPath, string after, int maxCount, long zxid)
    : PathRequest<ChildrenPage>(chroot, clientPath)
{
    /// <summary>Requests the current list, instead of the list of a zxid.</summary>
    internal const long Now = -1;

    private const int DataAndStat = 3;
    private const int MinChildLength = 8;

    /// <summary>Whether to omit the data and the Stat.</summary>
    internal bool HasOnlyNames { get; init; }

    internal override string Name => "getChildrenPage";

    internal override OperationCode Operation => OperationCode.GetChildrenPage;

    internal override bool IsSafeToResend => true;

    protected override void WriteBody(JuteBuffer buffer)
    {
        base.WriteBody(buffer);
        buffer.WriteString(after);
        buffer.WriteInt(maxCount);
        buffer.WriteInt(HasOnlyNames ? 0 : DataAndStat);
        buffer.WriteLong(zxid);
    }

    protected override ChildrenPage Read(ErrorCode error, ref JuteReader body)
    {
        long of = body.ReadLong();
        body.ReadInt(); // the number of children
        bool isLast = body.ReadBool();
        var children = new ZnodeChild[body.ReadCount(MinChildLength)];
        for (int i = 0; i < children.Length; i++)
            children[i] = ReadChild(of, ref body);
        return new ChildrenPage(of, isLast, children);
    }

    private ZnodeChild ReadChild(long of, ref JuteReader body)
    {
        string name = body.ReadString();
        var state = (ZnodeChildState)body.ReadInt();
        if (HasOnlyNames || state is ZnodeChildState.DeletedSince or ZnodeChildState.NotReadable)
            return new ZnodeChild(name, state, null, null, of);
        byte[]? data = body.ReadBufferAsArray();
        return new ZnodeChild(name, state, data is null ? (ReadOnlyMemory<byte>?)null : data, Stat.Read(ref body), of);
    }
}

/// <summary>A page of a list of children.</summary>
/// <param name="Zxid">The zxid of the list.</param>
/// <param name="IsLast">Whether this is the last page.</param>
/// <param name="Children">The children.</param>
internal sealed record ChildrenPage(long Zxid, bool IsLast, IReadOnlyList<ZnodeChild> Children);
