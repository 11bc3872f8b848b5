using System.Buffers.Binary;
using System.Security.Cryptography;
using Coordination.Engine.Log;

namespace Coordination.Storage;

/// <summary>The checksum that chains each row of the log to all rows before it: the first half of a SHA-256.</summary>
/// <remarks>It identifies a history of the log. Clients choose much of the content of a body, so a checksum that is not
/// cryptographic would let a client create two histories with the same checksum. Without the CPU's SHA instructions, SHA-256
/// takes 3.6 ms for each MB, and BLAKE3 0.5 ms. So a large body is replaced by its BLAKE3 digest. The digest needs no predecessor,
/// and any thread can compute it during the flush of earlier rows.</remarks>
internal static class LogChecksum
{
    /// <summary>The size of a checksum in bytes.</summary>
    public const int Size = 16;

    private const int HeaderSize = Size + (3 * sizeof(long));

    [ThreadStatic]
    private static IncrementalHash? t_hash;

    /// <summary>Computes what stands for a body in its checksum: its level, and its BLAKE3 hash.</summary>
    /// <returns>Null if the body stands for itself. Such a body begins with another level, so it never equals a digest.</returns>
    public static byte[]? DigestOf(ReadOnlySpan<byte> body)
    {
        if (!LogFormat.HasDigest(body))
            return null;
        byte[] digest = new byte[1 + Blake3.Hash.Size];
        digest[0] = LogFormat.DigestLevel;
        Blake3.Hasher.Hash(body, digest.AsSpan(1));
        return digest;
    }

    /// <summary>Computes the checksum of a row from its fields and the checksum of the previous row, which is 0 for the first
    /// row.</summary>
    public static UInt128 Compute(UInt128 previous, long position, long firstZxid, long lastZxid, ReadOnlySpan<byte> body) =>
        Chain(previous, position, firstZxid, lastZxid, DigestOf(body) is { } digest ? digest : body);

    /// <summary>Like <see cref="Compute"/>, with what stands for the body.</summary>
    public static UInt128 Chain(UInt128 previous, long position, long firstZxid, long lastZxid, ReadOnlySpan<byte> content)
    {
        Span<byte> header = stackalloc byte[HeaderSize];
        BinaryPrimitives.WriteUInt128BigEndian(header, previous);
        BinaryPrimitives.WriteInt64BigEndian(header[Size..], position);
        BinaryPrimitives.WriteInt64BigEndian(header[(Size + 8)..], firstZxid);
        BinaryPrimitives.WriteInt64BigEndian(header[(Size + 16)..], lastZxid);

        var hash = t_hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(header);
        hash.AppendData(content);
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hash.GetHashAndReset(digest);
        return BinaryPrimitives.ReadUInt128BigEndian(digest);
    }
}
