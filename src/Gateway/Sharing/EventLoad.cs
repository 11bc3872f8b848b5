using System.Runtime.InteropServices;
using Coordination.Gateway.Connections;
using Coordination.Server;
using Coordination.Server.Cluster;

namespace Coordination.Gateway.Sharing;

/// <summary>Disconnects the busiest watchers while their events keep this silo from following the log.</summary>
/// <remarks>A writer pays only for the events of its own silo. If its watchers are all here, nothing slows it down, and each write
/// of this silo's other clients would wait behind the backlog. The watchers attach their sessions again, most of them
/// elsewhere. Those at the writer's silo then slow it down. Only the thread that applies the log calls this class.</remarks>
internal sealed class EventLoad(ApplyBacklog backlog, Replica replica, TimeProvider time) : IAfterApply
{
    // With fewer, a write itself costs more than its events, and they are not the cause.
    private const int MinEventsPerWrite = 16;
    private const int MinEventsOfConnection = 20;
    private const int MinEvents = 10_000;

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<ClientChannel, long> _events = [];
    private long _began = time.GetTimestamp();
    private long _firstZxid = replica.LastZxid;
    private bool _isScheduled;

    /// <summary>Counts the events that a row has sent to a connection.</summary>
    public void Add(ClientChannel channel, int events)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(_events, channel, out _) += events;
        if (!_isScheduled)
            replica.CallAfterApply(this);
        _isScheduled = true;
    }

    public void AfterApply()
    {
        _isScheduled = false;
        if (time.GetElapsedTime(_began) < s_period)
            return;
        if (backlog.IsBehind && _events.Values.Sum() >= Math.Max(MinEvents, (replica.LastZxid - _firstZxid) * MinEventsPerWrite))
            DisconnectBusiest();
        _events.Clear();
        (_began, _firstZxid) = (time.GetTimestamp(), replica.LastZxid);
    }

    private void DisconnectBusiest()
    {
        var busiest = _events.GroupBy(static one => one.Key.Memory.Principal)
            .MaxBy(static principal => principal.Sum(static one => one.Value))!;
        long least = Math.Max(MinEventsOfConnection, busiest.Max(static one => one.Value) / 2);
        foreach (var (channel, _) in busiest.Where(one => one.Value >= least && !one.Key.IsEnding))
            channel.DisconnectForEvents();
    }
}
