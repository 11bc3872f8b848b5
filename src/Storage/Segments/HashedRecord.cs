using System.Buffers.Binary;
using System.IO.Hashing;

namespace Coordination.Storage.Segments;

/// <summary>A few little-endian fields that are followed by their XXH3 hash.</summary>
internal static class HashedRecord
{
    public static byte[] Create(long seed, Action<BinaryWriter> write)
    {
        using var content = new MemoryStream();
        using var fields = new BinaryWriter(content);
        write(fields);
        fields.Write(XxHash3.HashToUInt64(content.ToArray(), seed));
        return content.ToArray();
    }

    /// <returns>Null if the record does not match its hash.</returns>
    public static BinaryReader? Open(ReadOnlySpan<byte> record, long seed)
    {
        if (record.Length < sizeof(ulong))
            return null;
        var content = record[..^sizeof(ulong)];
        bool isIntact = XxHash3.HashToUInt64(content, seed) == BinaryPrimitives.ReadUInt64LittleEndian(record[content.Length..]);
        return isIntact ? new BinaryReader(new MemoryStream(content.ToArray())) : null;
    }
}
