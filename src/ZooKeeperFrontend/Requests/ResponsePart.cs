using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>A part of a <see cref="DeferredResponse"/>. It remembers how much of it is written.</summary>
/// <param name="length">The length of the whole part in bytes.</param>
internal abstract class ResponsePart(long length)
{
    public long Length => length;

    /// <summary>Writes until the buffer has a length.</summary>
    /// <returns>Whether the part is complete.</returns>
    public abstract bool TryWrite(JuteBuffer buffer, int chunkBytes);
}

/// <summary>Bytes that do not change.</summary>
internal sealed class BytesPart(ReadOnlyMemory<byte> bytes) : ResponsePart(bytes.Length)
{
    /// <summary>The bytes that are not written yet.</summary>
    public ReadOnlyMemory<byte> Rest { get; private set; } = bytes;

    /// <summary>Returns the parts of a <c>buffer</c> of the protocol.</summary>
    public static BytesPart[] WithLength(ReadOnlyMemory<byte> bytes) =>
        [Encode(buffer => buffer.WriteInt(bytes.Length)), new BytesPart(bytes)];

    public static BytesPart Encode(Action<JuteBuffer> write)
    {
        using var buffer = new JuteBuffer();
        write(buffer);
        return new BytesPart(buffer.WrittenSpan.ToArray());
    }

    public override bool TryWrite(JuteBuffer buffer, int chunkBytes)
    {
        int length = Math.Clamp(chunkBytes - buffer.Length, 0, Rest.Length);
        buffer.WriteRaw(Rest.Span[..length]);
        Skip(length);
        return Rest.IsEmpty;
    }

    /// <summary>Marks bytes as written.</summary>
    public void Skip(int length) => Rest = Rest[length..];
}

/// <summary>The names of a znode's children.</summary>
internal sealed class NamesPart(ZnodeChildren.Snapshot children) : ResponsePart(LengthOf(children))
{
    private IEnumerator<Znode>? _rest;

    public static long LengthOf(ZnodeChildren.Snapshot children) => (sizeof(int) * (1L + children.Count)) + children.NameBytes;

    public override bool TryWrite(JuteBuffer buffer, int chunkBytes)
    {
        if (_rest is null)
        {
            buffer.WriteInt(children.Count);
            _rest = children.Children.GetEnumerator();
        }
        while (buffer.Length < chunkBytes)
        {
            if (!_rest.MoveNext())
                return true;
            buffer.WriteBuffer(_rest.Current.Name);
        }
        return false;
    }
}
