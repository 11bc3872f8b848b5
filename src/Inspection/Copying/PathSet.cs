using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Coordination.Inspection.Copying;

/// <summary>A set of paths that needs about 20 bytes for each: it keeps 64 bits of their hashes.</summary>
/// <remarks>For a million paths, the probability that any two have the same hash is below 1 in 10 million.</remarks>
internal sealed class PathSet
{
    private readonly HashSet<long> _hashes = [];

    public int Count => _hashes.Count;

    public bool Add(string path) => _hashes.Add(Hash(path));

    public bool Contains(string path) => _hashes.Contains(Hash(path));

    private static long Hash(string path)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(MemoryMarshal.AsBytes(path.AsSpan()), hash);
        return BinaryPrimitives.ReadInt64LittleEndian(hash);
    }
}
