using System.Collections.Frozen;
using System.Globalization;
using Coordination.Server;
using Coordination.Server.Cluster;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>The metrics of a silo, with ZooKeeper's names.</summary>
internal sealed class ServerMonitor(
    Replica replica, WritePipeline pipeline, ServerStatistics statistics, ConnectionTable connections,
    ServerVersion version, ServingState serving, ClusterView cluster, ReadOnlySessions readOnlySessions, CommitMetrics commits,
    SessionExpiry expiry, IFollowerLag? follower = null, IEnsembleMonitor? ensemble = null)
{
    private static readonly FrozenSet<string> _counters = FrozenSet.Create(
        "packets_sent", "packets_received", "auth_failed_count", "large_requests_rejected", "unsuccessful_handshake",
        "tls_handshake_exceeded", "connection_request_count", "connection_rejected", "connection_drop_count",
        "sessionless_connections_expired", "connection_revalidate_count", "bytes_received_count", "response_bytes",
        "request_throttle_wait_count", "stale_sessions_expired");

    /// <summary>The number of requests without a response.</summary>
    public int Outstanding => pipeline.RequestsInFlight;

    /// <summary>The number of flushes that exceeded the threshold for a warning.</summary>
    public long SlowFlushes => commits.SlowFlushes;

    /// <summary>The sizes of the last, the smallest and the largest response, in bytes; -1 before the first one.</summary>
    public (int Last, int Min, int Max) ResponseSizes => statistics.ResponseSizes;

    /// <summary>The latencies of requests.</summary>
    public IEnumerable<MonitoredSummary> RequestTimes =>
    [
        new("readlatency", statistics.ReadTimes, SummaryUnit.Microseconds, HasPercentiles: true),
        new("updatelatency", statistics.WriteTimes, SummaryUnit.Microseconds, HasPercentiles: true),
    ];

    /// <summary>The response to <c>mntr</c>: <see cref="Values"/>, and the values of all summaries.</summary>
    public IEnumerable<KeyValuePair<string, object>> AllValues() => Values()
        .Concat(ensemble?.AllValues() ?? [])
        .Concat(RequestTimes.SelectMany(static summary => summary.Values()))
        .Concat(CommitSummaries().SelectMany(static summary => summary.Values()));

    /// <summary>The metrics that are not summaries. Names are without ZooKeeper's prefix; values are text, integers or fractions.
    /// </summary>
    public IEnumerable<KeyValuePair<string, object>> Values()
    {
        var figures = MeasureSizes();
        var latency = statistics.Latency;
        yield return new("version", version.ToString());
        yield return new("server_state", serving.Name);
        if (serving.IsDraining)
            yield return new("draining", 1);
        yield return new("ephemerals_count", figures.Ephemerals);
        yield return new("num_alive_connections", connections.Count);
        yield return new("avg_latency", Math.Round(latency.Average, 4));
        yield return new("outstanding_requests", Outstanding);
        yield return new("znode_count", figures.Znodes);
        yield return new("global_sessions", figures.Sessions);
        var responses = statistics.ResponseSizes;
        yield return new("last_client_response_size", responses.Last);
        yield return new("max_client_response_size", responses.Max);
        yield return new("min_client_response_size", responses.Min);
        yield return new("packets_sent", statistics.Sent);
        yield return new("packets_received", statistics.Received);
        // ZooKeeper's random rejection of connections is not implemented.
        yield return new("connection_drop_probability", 0.0);
        yield return new("watch_count", figures.Watches);
        yield return new("auth_failed_count", statistics.FailedAuthentications.Value);
        yield return new("min_latency", latency.Min);
        yield return new("max_latency", latency.Max);
        yield return new("approximate_data_size", figures.DataSize);
        yield return new("open_file_descriptor_count", FileDescriptors.OpenCount());
        yield return new("max_file_descriptor_count", FileDescriptors.MaxCount());
        // ZooKeeper's term for sessions that are not in its log.
        yield return new("local_sessions", readOnlySessions.LocalCount);
        yield return new("uptime", (long)statistics.Uptime.TotalMilliseconds);
        yield return new("large_requests_rejected", statistics.RejectedLargeRequests.Value);
        yield return new("outstanding_tls_handshake", statistics.HandshakesInProgress);
        yield return new("unsuccessful_handshake", statistics.FailedHandshakes.Value);
        yield return new("tls_handshake_exceeded", statistics.RejectedHandshakes.Value);
        yield return new("connection_request_count", statistics.ConnectRequests.Value);
        yield return new("connection_rejected", statistics.RejectedConnections.Value);
        yield return new("connection_drop_count", statistics.DroppedConnections.Value);
        yield return new("sessionless_connections_expired", statistics.SilentConnections.Value);
        yield return new("connection_revalidate_count", statistics.Reattachments.Value);
        yield return new("bytes_received_count", statistics.BytesReceived);
        yield return new("response_bytes", statistics.BytesAnswered);
        yield return new("request_throttle_wait_count", statistics.Throttles.Value);
        yield return new("stale_sessions_expired", expiry.Expired);
        if (follower?.Lag is { } lag)
            yield return new("follow_lag_ms", (long)lag.TotalMilliseconds);
        if (!cluster.ReportsMembers || serving.Mode != ServingMode.ReadWrite)
            yield break;
        foreach (var value in ClusterValues())
            yield return value;
    }

    /// <summary>Whether a metric is a counter, which only <c>srst</c> resets.</summary>
    public static bool IsCounter(string name) => _counters.Contains(name);

    private IEnumerable<KeyValuePair<string, object>> ClusterValues()
    {
        var members = cluster.Members;
        yield return new("quorum_size", members.Count(static member => member.Role == SiloRole.Participant));
        string state = cluster.Role == SiloRole.Observer ? "observing" : cluster.IsLeader ? "leading" : "following";
        yield return new("peer_state", $"{state} - broadcast");
        if (!cluster.IsLeader)
            yield break;
        var synced = members.Where(static member => member.IsSynced).ToList();
        int participants = synced.Count(static member => member.Role == SiloRole.Participant);
        yield return new("learners", synced.Count - 1);
        yield return new("synced_followers", participants - 1);
        yield return new("synced_non_voting_followers", 0);
        yield return new("synced_observers", synced.Count - participants);
        // No sync waits in a queue of the leader.
        yield return new("pending_syncs", 0);
    }

    // The metrics page shows these as histograms instead.
    private MonitoredSummary[] CommitSummaries() =>
    [
        new("fsynctime", commits.FlushTimes, SummaryUnit.Microseconds, HasPercentiles: false),
        new("write_batch_time_in_commit_processor", commits.ApplyTimes, SummaryUnit.Microseconds, HasPercentiles: false),
        new("sync_processor_batch_size", commits.BatchSizes, SummaryUnit.One, HasPercentiles: false),
    ];

    /// <summary>Formats a value as ZooKeeper does.</summary>
    public static string TextOf(object value) => value is double fraction
        ? fraction.ToString("0.0###", CultureInfo.InvariantCulture)
        : Convert.ToString(value, CultureInfo.InvariantCulture)!;

    /// <summary>Measures the state.</summary>
    public ServerSizes MeasureSizes()
    {
        using (replica.Lock.EnterRead())
        {
            var state = replica.State;
            return new ServerSizes(
                state.LastZxid, state.Tree.Count + 1, state.EphemeralCount, state.Sessions.Count, state.Watches.Count,
                state.Tree.ApproximateDataSize);
        }
    }
}

/// <summary>The size of the state at one moment.</summary>
/// <param name="Zxid">The last applied zxid.</param>
/// <param name="Znodes">The number of znodes. The root counts twice, since ZooKeeper stores it under two paths.</param>
/// <param name="Sessions">The number of open sessions.</param>
/// <param name="DataSize">The approximate size of all paths and data, in bytes.</param>
internal readonly record struct ServerSizes(
    long Zxid, int Znodes, int Ephemerals, int Sessions, int Watches, long DataSize);
