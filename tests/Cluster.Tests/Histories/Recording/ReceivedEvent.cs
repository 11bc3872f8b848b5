namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>A watch event that a client received.</summary>
/// <param name="Type">The type of the event.</param>
/// <param name="Path">The path of the znode.</param>
/// <param name="Zxid">The zxid of the change; -1 for a missed event after setWatches.</param>
/// <param name="Arrival">The position among all frames of the connection.</param>
/// <param name="At">At or after the arrival, in milliseconds of the run.</param>
internal sealed record ReceivedEvent(WatchEventType Type, string Path, long Zxid, long Arrival, double At)
{
    public override string ToString() => $"{Type} {Path} of 0x{Zxid:x} at {At:0} ms";
}
