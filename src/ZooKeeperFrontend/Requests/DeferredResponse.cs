using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Protocol;
using Coordination.Server.Memory;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>A long frame whose header was written under the replica's lock. Its record is a snapshot of the same moment, and is
/// written without the lock, one chunk at a time, as the client receives it.</summary>
/// <param name="ownBytes">The memory that the snapshot needs, without its values.</param>
/// <param name="values">The values that the record contains.</param>
internal abstract class DeferredResponse(long ownBytes, params SharedValue[] values)
{
    private const int MaxGatheredParts = 16;

    private List<ResponsePart>? _parts;
    private int _next;

    public long OwnBytes => ownBytes;

    public ReadOnlySpan<SharedValue> Values => values;

    /// <summary>The memory that the snapshot retains if the tree changes.</summary>
    public long RetainedBytes { get; } = ownBytes + values.Sum(static value => (long)value.Data.Length);

    /// <summary>Whether the next chunk takes much longer to write than to copy.</summary>
    public bool IsSlow => _parts is null && IsSlowToBegin;

    /// <summary>Whether the last chunk is written.</summary>
    public bool IsComplete => _parts?.Count == Volatile.Read(ref _next);

    /// <summary>The lists that the record contains.</summary>
    public virtual ZnodeChildren.Snapshot[] Lists { get; init; } = [];

    /// <summary>Receives the length of the record, when its first chunk is written.</summary>
    public Action<int>? Encoded { get; set; }

    /// <summary>The memory of the parts, from when they are created.</summary>
    public long PartBytes { get; private set; }

    protected virtual bool IsSlowToBegin => false;

    /// <summary>Estimates the memory of a snapshot of znodes: its table of chunks, and one chunk that the next write copies.
    /// </summary>
    public static long RetainedByList(int count) => count / 16 + 2048;

    /// <summary>Writes the next chunk of the frame.</summary>
    /// <param name="buffer">For the first chunk, it ends with the header of the frame.</param>
    /// <param name="chunkBytes">The length of the buffer at which the chunk ends. A name is never divided.</param>
    /// <returns>Whether the frame is complete.</returns>
    public bool TryWriteRest(JuteBuffer buffer, int chunkBytes)
    {
        _parts ??= Begin(buffer);
        while (_next < _parts.Count && _parts[_next].TryWrite(buffer, chunkBytes))
            _next++;
        return _next == _parts.Count;
    }

    /// <summary>Returns the rest of the frame as it is in memory, so that it can be sent without a copy.</summary>
    /// <param name="buffer">As for <see cref="TryWriteRest"/>. Its bytes are the first of the result.</param>
    /// <returns>Null if the rest must be encoded.</returns>
    public List<ReadOnlyMemory<byte>>? Gather(JuteBuffer buffer)
    {
        _parts ??= Begin(buffer);
        if (_parts.Count > MaxGatheredParts)
            return null;
        var pieces = new List<ReadOnlyMemory<byte>>(_parts.Count + 1) { buffer.WrittenMemory };
        for (int i = _next; i < _parts.Count; i++)
        {
            if (_parts[i] is not BytesPart part)
                return null;
            pieces.Add(part.Rest);
        }
        return pieces;
    }

    /// <summary>Marks bytes as written that <see cref="Gather"/> has returned after those of the buffer.</summary>
    public void Skip(int length)
    {
        for (int i = _next; length > 0; i++)
        {
            var part = (BytesPart)_parts![i];
            int skipped = Math.Min(length, part.Rest.Length);
            part.Skip(skipped);
            length -= skipped;
        }
    }

    /// <summary>Returns the parts of the record. Called once, without a lock.</summary>
    protected abstract List<ResponsePart> CreateParts();

    private List<ResponsePart> Begin(JuteBuffer buffer)
    {
        var parts = CreateParts();
        int length = checked((int)parts.Sum(static part => part.Length));
        ResponseFrame.EndAfterHeader(buffer, length);
        PartBytes = IsSlowToBegin ? length : 0;
        Encoded?.Invoke(length);
        return parts;
    }
}

/// <summary>The response to a getChildren, or, with a Stat, to a getChildren2.</summary>
internal sealed class ChildrenResponse(ZnodeChildren.Snapshot children, Stat? stat)
    : DeferredResponse(RetainedByList(children.Count))
{
    public override ZnodeChildren.Snapshot[] Lists => [children];

    protected override List<ResponsePart> CreateParts() =>
        [new NamesPart(children), BytesPart.Encode(buffer => stat?.Write(buffer))];
}

/// <summary>The response to a getData.</summary>
internal sealed class DataResponse(SharedValue value, Stat stat) : DeferredResponse(0, value)
{
    protected override List<ResponsePart> CreateParts() => [.. BytesPart.WithLength(value.Data), BytesPart.Encode(stat.Write)];
}

/// <summary>The response to a getAcl.</summary>
internal sealed class AclResponse(Acl[] acl, int encodedLength, bool maySet, Stat stat) : DeferredResponse(encodedLength)
{
    protected override bool IsSlowToBegin => true;

    public static void WriteAcl(JuteBuffer buffer, Acl[] acl, bool maySet) =>
        AclVector.Write(buffer, maySet ? acl : AccessRules.Mask(acl));

    protected override List<ResponsePart> CreateParts() =>
        [BytesPart.Encode(buffer => WriteAcl(buffer, acl, maySet)), BytesPart.Encode(stat.Write)];
}
