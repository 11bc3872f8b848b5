using System.Diagnostics.CodeAnalysis;
using Coordination.Grains.Messages;

namespace Coordination.Grains;

/// <summary>Puts the chunks of a connection in the order of their numbers. Not thread-safe.</summary>
internal sealed class ChunkOrder
{
    /// <summary>How far a chunk may be ahead of the next one. Neither side has as many calls in flight.</summary>
    internal const int MaxAhead = 32;

    /// <summary>How many calls of a client can wait for chunks.</summary>
    internal const int MaxReceivers = 16;

    private readonly ConnectionChunk?[] _chunks = new ConnectionChunk?[MaxAhead];
    private long _taken;

    /// <summary>How many chunks have arrived and were not taken.</summary>
    internal int Count { get; private set; }

    /// <summary>Whether the next chunk has arrived.</summary>
    internal bool HasNext => _chunks[SlotOf(_taken + 1)] is not null;

    /// <summary>Whether a chunk has arrived before.</summary>
    internal bool Has(long number) =>
        number <= _taken || (number <= _taken + MaxAhead && _chunks[SlotOf(number)] is not null);

    /// <summary>Adds a chunk, or ignores it if it has arrived before.</summary>
    /// <returns>False if the chunk is too far ahead, so that a missing one must have been lost.</returns>
    internal bool TryAdd(ConnectionChunk chunk)
    {
        if (Has(chunk.Number))
            return true;
        if (chunk.Number > _taken + MaxAhead)
            return false;
        _chunks[SlotOf(chunk.Number)] = chunk;
        Count++;
        return true;
    }

    /// <summary>Takes the next chunk if it has arrived.</summary>
    internal bool TryTake([NotNullWhen(true)] out ConnectionChunk? chunk)
    {
        ref var slot = ref _chunks[SlotOf(_taken + 1)];
        chunk = slot;
        if (chunk is null)
            return false;
        slot = null;
        _taken++;
        Count--;
        return true;
    }

    private static int SlotOf(long number) => (int)(number % MaxAhead);
}
