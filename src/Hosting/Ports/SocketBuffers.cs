using System.Buffers;
using System.Collections.Concurrent;
using Coordination.Server.Memory;
using Microsoft.AspNetCore.Connections;

namespace Coordination.Hosting.Ports;

/// <summary>Gives the sockets of clients large blocks while few blocks are in use.</summary>
/// <remarks>Kestrel receives one block at a time, and its own have 4 kB. A value of 1 MB would take 500 system calls. A connection
/// holds a block only while it has unhandled or unsent bytes. Thousands can have a few such bytes each, so the number of large
/// blocks is limited, and further ones are small.</remarks>
internal sealed class SocketBuffers(MemoryLimits limits) : IMemoryPoolFactory<byte>
{
    public const int LargeLength = 64 << 10;

    private readonly long _maxBlocks = limits.Sockets / LargeLength;
    private readonly ConcurrentQueue<Block> _free = [];
    private int _created;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => new Pool(this);

    private Block? TryRent()
    {
        if (_free.TryDequeue(out var block))
            return block;
        bool canCreate = Volatile.Read(ref _created) < _maxBlocks && Interlocked.Increment(ref _created) <= _maxBlocks;
        return canCreate ? new Block(this) : null;
    }

    private sealed class Pool(SocketBuffers buffers) : MemoryPool<byte>
    {
        public override int MaxBufferSize => LargeLength;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, LargeLength);
            return buffers.TryRent() ?? Shared.Rent(minBufferSize);
        }

        protected override void Dispose(bool disposing)
        {
            // All pools share the blocks.
        }
    }

    private sealed class Block(SocketBuffers buffers) : IMemoryOwner<byte>
    {
        // A block that a failed connection has not returned makes room for a new one.
        ~Block() => Interlocked.Decrement(ref buffers._created);

        public Memory<byte> Memory { get; } = GC.AllocateUninitializedArray<byte>(LargeLength, pinned: true);

        public void Dispose() => buffers._free.Enqueue(this);
    }
}
