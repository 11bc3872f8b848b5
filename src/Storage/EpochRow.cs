using Coordination.Engine;
using Coordination.Engine.Log;

namespace Coordination.Storage;

internal static class EpochRow
{
    /// <summary>Creates a row that changes nothing but the zxid and the epoch.</summary>
    public static LogRow SkipTo(LogTail tail, long zxid, DateTimeOffset now)
    {
        using var batch = new BatchWriter();
        batch.BeginEntry(new EntryHeader(zxid, now.ToUnixTimeMilliseconds(), 0, 0));
        batch.WriteEpoch(Zxid.EpochOf(zxid), Guid.Empty);
        batch.EndEntry(zxid);
        return tail.Next(zxid, zxid, batch.Body.ToArray());
    }
}
