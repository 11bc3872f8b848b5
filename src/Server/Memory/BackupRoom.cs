namespace Coordination.Server.Memory;

/// <summary>The memory in which backups keep the changes that the checkpoint lacks.</summary>
/// <remarks>A backup that gets no room waits for the checkpoint, and then needs none. So it never waits for another backup.
/// </remarks>
internal sealed class BackupRoom(long limit)
{
    private readonly Lock _lock = new();
    private long _bytes;

    public long Limit => limit;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The memory of one backup.</summary>
    internal sealed class Lease(BackupRoom room) : IDisposable
    {
        private long _bytes;

        public bool TryResize(long bytes)
        {
            lock (room._lock)
            {
                long total = room._bytes - _bytes + bytes;
                if (total > room.Limit)
                    return false;
                room._bytes = total;
                _bytes = bytes;
                return true;
            }
        }

        public void Release() => TryResize(0);

        public void Dispose() => Release();
    }
}
