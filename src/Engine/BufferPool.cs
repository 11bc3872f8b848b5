using System.Buffers;

namespace Coordination.Engine;

/// <summary>Lends arrays to large values on their way to the log or the checkpoint.</summary>
/// <remarks>A new large array costs a page fault for each 4 kB, and a full garbage collection soon afterwards. Each rented array
/// has one owner. The tree, unsent responses and Raft's rows have many readers, so they never hold one. An array that is not
/// returned is garbage like any other.</remarks>
internal static class BufferPool
{
    public const byte Poison = 0xDD;

    // Tests set it, so that a use after the return reads wrong bytes every time.
    private static readonly bool _poisons = Environment.GetEnvironmentVariable("POISON_COORDINATION_BUFFERS") == "1";

    public static byte[] Rent(int minLength) => ArrayPool<byte>.Shared.Rent(minLength);

    public static void Return(byte[] array)
    {
        if (_poisons)
            array.AsSpan().Fill(Poison);
        ArrayPool<byte>.Shared.Return(array);
    }
}
