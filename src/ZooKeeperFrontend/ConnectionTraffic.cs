using System.Diagnostics;
using System.Net;
using Coordination.Protocol;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.ZooKeeperFrontend;

/// <summary>The statistics of one connection, for <c>stat</c> and <c>cons</c>.</summary>
internal sealed class ConnectionTraffic
{
    private readonly long _established = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private long _received;
    private long _sent;
    // Read without a lock, so its fields may be of different moments.
    private Requests _requests = Requests.None;

    /// <summary>Whether the connection is encrypted.</summary>
    public bool IsSecure { get; init; }

    /// <summary>The connection; null until it has a session.</summary>
    public ClientConnection? Connection { get; set; }

    /// <summary>Counts packets.</summary>
    public void Count(int received, int sent)
    {
        if (received > 0)
            Interlocked.Add(ref _received, received);
        if (sent > 0)
            Interlocked.Add(ref _sent, sent);
    }

    /// <summary>Measures requests that were answered together. Called by one thread at a time.</summary>
    /// <param name="readAt">When the first one was read, as a timestamp of <see cref="Stopwatch"/>.</param>
    /// <param name="ticks">The latency of the first one, in ticks of <see cref="Stopwatch"/>.</param>
    /// <param name="last">The header of the last one.</param>
    /// <param name="zxid">The zxid of its response.</param>
    public void Measure(int requests, long readAt, long ticks, RequestHeader last, long zxid)
    {
        _requests.LastOperation = last.Operation;
        // Negative xids are reserved for pings and other requests that clients send by themselves.
        if (last.Xid >= 0)
            _requests.LastXid = last.Xid;
        _requests.LastZxid = zxid;
        _requests.LastAnswered = readAt + ticks;
        _requests.LastTicks = ticks;
        _requests.MinTicks = Math.Min(_requests.MinTicks, ticks);
        _requests.MaxTicks = Math.Max(_requests.MaxTicks, ticks);
        _requests.TotalTicks += requests * ticks;
        _requests.Count += requests;
    }

    /// <summary>Resets the statistics; ZooKeeper's <c>crst</c>.</summary>
    public void Reset()
    {
        Volatile.Write(ref _received, 0);
        Volatile.Write(ref _sent, 0);
        _requests = Requests.None;
    }

    public ConnectionSnapshot ToFigures(EndPoint remote)
    {
        var figures = new ConnectionSnapshot(
            remote, IsSecure, Volatile.Read(ref _received), Volatile.Read(ref _sent), Connection?.WritesInFlight ?? 0);
        if (Connection is not { Session: var session })
            return figures;
        var requests = _requests;
        return figures with
        {
            SessionId = session.Id,
            ClientName = session.ClientName,
            SessionTimeout = session.TimeoutMilliseconds,
            LastOperation = requests.LastOperation,
            Established = _established,
            LastXid = requests.LastXid,
            LastZxid = requests.LastZxid,
            LastAnswered = Milliseconds(requests.LastAnswered),
            LastLatency = Milliseconds(requests.LastTicks),
            MinLatency = requests.Count == 0 ? 0 : Milliseconds(requests.MinTicks),
            AverageLatency = requests.Count == 0 ? 0 : Milliseconds(requests.TotalTicks / requests.Count),
            MaxLatency = Milliseconds(requests.MaxTicks),
        };
    }

    private static long Milliseconds(long ticks) => ticks * 1000 / Stopwatch.Frequency;

    // Times are in ticks of Stopwatch.
    private struct Requests
    {
        public static readonly Requests None = new() { LastXid = -1, LastZxid = -1, MinTicks = long.MaxValue };

        public OperationCode? LastOperation;
        public int LastXid;
        public long LastZxid;
        public long LastAnswered;
        public long LastTicks;
        public long MinTicks;
        public long MaxTicks;
        public long TotalTicks;
        public long Count;
    }
}
