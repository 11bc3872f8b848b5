using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Coordination.Engine;

/// <summary>Hashes paths and other short keys for hash tables. A write needs about ten such hashes.</summary>
/// <remarks>Each step multiplies two words of the input, masked with secret keys, and combines both halves of the product. The keys
/// differ in each process, so that clients cannot choose colliding paths. No state may depend on the value of a hash.</remarks>
internal static class PathHash
{
    private static readonly ulong _start = KeyOf(0), _mask = KeyOf(1), _end = KeyOf(2);

    public static uint Of(ReadOnlySpan<byte> bytes)
    {
        ulong state = _start, first, second;
        if (bytes.Length >= 8)
        {
            for (var rest = bytes; rest.Length > 16; rest = rest[16..])
                state = Mix(Word(rest) ^ _mask, Word(rest[8..]) ^ state);
            // These words may overlap each other, and earlier ones.
            first = Word(bytes[Math.Max(0, bytes.Length - 16)..]);
            second = Word(bytes[^8..]);
        }
        else
        {
            first = second = 0;
            foreach (byte value in bytes)
                first = (first << 8) | value;
        }
        return (uint)Mix(Mix(first ^ _mask, second ^ state) ^ _start, _end ^ (uint)bytes.Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Word(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(bytes);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Mix(ulong one, ulong other) => Math.BigMul(one, other, out ulong low) ^ low;

    // Not HashCode, whose seed has only 32 bits. The hash of a string has a random seed of 64 bits in each process.
    private static ulong KeyOf(int number) =>
        ((ulong)(uint)$"high {number}".GetHashCode(StringComparison.Ordinal) << 32)
        | (uint)$"low {number}".GetHashCode(StringComparison.Ordinal);
}
