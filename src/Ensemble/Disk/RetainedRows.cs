using System.Collections.Concurrent;
using Coordination.Storage.Margins;

namespace Coordination.Ensemble.Disk;

/// <summary>Keeps the log after a checkpoint that another server receives. Otherwise it might never catch up under load.</summary>
internal sealed class RetainedRows
{
    private readonly ConcurrentDictionary<int, (long Position, long Until)> _byServer = [];

    public long First => _byServer.Values.Where(static kept => kept.Until > Environment.TickCount64)
        .Select(static kept => kept.Position).Append(long.MaxValue).Min();

    /// <summary>Like <see cref="First"/>, unless the disk needs the room. A transfer can be repeated, but a server that cannot
    /// catch up must not stop the writes of the others.</summary>
    public long FindFirst(DiskMargin margin) => margin.IsTrimmingAll ? long.MaxValue : First;

    /// <summary>Keeps the rows from a position on for a limited time, instead of those that were kept for the server.</summary>
    public void Keep(int server, long position, TimeSpan time) =>
        _byServer[server] = (position, Environment.TickCount64 + (long)time.TotalMilliseconds);

    public void Release(int server) => _byServer.TryRemove(server, out _);
}
