using System.Globalization;
using Orleans.Runtime;

namespace Coordination.Grains;

/// <summary>Sends the last zxid that a client has seen with its heartbeats and attachments, so that a silo can expire a session
/// whose writes a failover has lost.</summary>
/// <remarks>It is in Orleans' request context for the same reason as <see cref="SessionProof"/>.</remarks>
internal static class SeenZxid
{
    private const string Key = "coordination.seen";

    /// <summary>The zxid that came with the current call; 0 if there is none.</summary>
    public static long Received => long.TryParse(RequestContext.Get(Key) as string, CultureInfo.InvariantCulture, out long zxid)
        ? zxid
        : 0;

    /// <summary>Sends a zxid with all later calls of the current async method.</summary>
    public static void Send(long zxid) => RequestContext.Set(Key, zxid.ToString(CultureInfo.InvariantCulture));
}
