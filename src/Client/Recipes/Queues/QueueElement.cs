using System.Buffers.Binary;

namespace Coordination.Client.Recipes;

/// <summary>Encodes elements in Curator's format: a version, a type, the length, the element, and an end mark.</summary>
internal static class QueueElement
{
    internal const string NotFramed = "the znode is not a single element of a queue";

    /// <summary>The bytes of an element that leave room for the other operations of a transaction that moves it.</summary>
    internal const int MaxMovable = 1_000_000;

    private const int Version = 0x00010001;
    private const byte Item = 1;
    private const byte End = 2;
    private const int HeaderLength = 9;

    internal static byte[] Encode(ReadOnlySpan<byte> element)
    {
        byte[] encoded = new byte[HeaderLength + element.Length + 1];
        BinaryPrimitives.WriteInt32BigEndian(encoded, Version);
        encoded[4] = Item;
        BinaryPrimitives.WriteInt32BigEndian(encoded.AsSpan(5), element.Length);
        element.CopyTo(encoded.AsSpan(HeaderLength));
        encoded[^1] = End;
        return encoded;
    }

    /// <exception cref="FormatException">The data has another format, or contains several elements.</exception>
    internal static ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> encoded) =>
        IsFramed(encoded.Span) ? encoded[HeaderLength..^1] : throw new FormatException(NotFramed);

    /// <summary>Returns other data unchanged. Only our queues and Curator's frame their elements.</summary>
    internal static ReadOnlyMemory<byte> DecodeIfFramed(ReadOnlyMemory<byte> data) => IsFramed(data.Span) ? Decode(data) : data;

    internal static bool IsFramed(ReadOnlySpan<byte> bytes) =>
        bytes.Length > HeaderLength && BinaryPrimitives.ReadInt32BigEndian(bytes) == Version && bytes[4] == Item
        && BinaryPrimitives.ReadInt32BigEndian(bytes[5..]) == bytes.Length - HeaderLength - 1 && bytes[^1] == End;
}
