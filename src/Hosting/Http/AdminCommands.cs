using System.Text.Json;
using Coordination.Hosting.Options;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.FourLetterWords;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Hosting.Http;

/// <summary>The commands of the AdminServer, with ZooKeeper's field names.</summary>
internal sealed class AdminCommands(
    SiloOptions options, StoreMonitor store, ServerMonitor monitor, ServerListings listings, ServerVersion version,
    AdminListings adminListings, ServerStatistics statistics, ConnectionTable connections, ICheckpoint checkpoint,
    ServingState serving, ClusterView cluster, ClusterCommands clusterCommands)
{
    // The database may not respond, and other commands wait meanwhile.
    private static readonly TimeSpan _checkpointTimeout = TimeSpan.FromSeconds(2);

    public bool IsServing => serving.Mode != ServingMode.None;

    private bool IsReadOnly => serving.Mode == ServingMode.ReadOnly;

    /// <summary>Runs one of <see cref="AdminCommandNames.All"/>, except those that need no data.</summary>
    public ValueTask WriteAsync(string command, AdminResponse response, Func<string, bool> maySee) => command switch
    {
        "configuration" => Write(response, WriteConfiguration),
        "connection_stat_reset" => Write(response, _ => connections.ResetTraffic()),
        "connections" => adminListings.WriteConnectionsAsync(response, adminListings.WriteFull),
        "dirs" => WriteDirectoriesAsync(response),
        "dump" => adminListings.WriteDumpAsync(response, maySee),
        "is_read_only" => Write(response, json => json.WriteBoolean("read_only", IsReadOnly)),
        "last_snapshot" => WriteCheckpointAsync(response),
        "leader" => Write(response, _ => clusterCommands.WriteLeader(response)),
        "monitor" => Write(response, WriteMonitor),
        // There are no observer connections: observers read the log as other silos do.
        "observer_connection_stat_reset" => default,
        "observers" => Write(response, clusterCommands.WriteObservers),
        "server_stats" => WriteServerAsync(response),
        "stat_reset" => Write(response, _ => statistics.Reset()),
        "stats" => WriteStatsAsync(response),
        "voting_view" => Write(response, clusterCommands.WriteVotingView),
        "watch_summary" => Write(response, WriteWatchSummary),
        "watches" => adminListings.WriteWatchesAsync(response, maySee),
        "watches_by_path" => adminListings.WriteWatchesByPathAsync(response, maySee),
        _ => throw new ArgumentOutOfRangeException(nameof(command), command, "unknown command"),
    };

    private static ValueTask Write(AdminResponse response, Action<Utf8JsonWriter> write)
    {
        write(response.Json);
        return default;
    }

    private void WriteConfiguration(Utf8JsonWriter json)
    {
        json.WriteNumber("client_port", options[KnownOptions.ClientPort]);
        json.WriteString("data_dir", store.Place);
        json.WriteString("data_log_dir", store.Place);
        json.WriteNumber("tick_time", (int)options[KnownOptions.TickTime].TotalMilliseconds);
        json.WriteNumber("max_client_cnxns", options[KnownOptions.MaxClientConnections]);
        json.WriteNumber("min_session_timeout", (int)options[KnownOptions.MinSessionTimeout].TotalMilliseconds);
        json.WriteNumber("max_session_timeout", (int)options[KnownOptions.MaxSessionTimeout].TotalMilliseconds);
        json.WriteNumber("server_id", cluster.ServerId);
        json.WriteNumber("client_port_listen_backlog", -1);
    }

    private async ValueTask WriteDirectoriesAsync(AdminResponse response)
    {
        var figures = await store.MeasureAsync();
        response.Json.WriteNumber("datadir_size", figures.DataBytes);
        response.Json.WriteNumber("logdir_size", figures.LogBytes);
    }

    // The checkpoint corresponds to ZooKeeper's last snapshot.
    private async ValueTask WriteCheckpointAsync(AdminResponse response)
    {
        long zxid = await ReadCheckpointZxidAsync();
        var figures = await store.MeasureAsync();
        response.Json.WriteString("zxid", $"{zxid:x}");
        response.Json.WriteNumber("timestamp", figures.CheckpointTime?.ToUnixTimeSeconds() ?? -1);
    }

    // Returns -1 without the database, as ZooKeeper does without a snapshot.
    private async ValueTask<long> ReadCheckpointZxidAsync()
    {
        using var timeout = new CancellationTokenSource(_checkpointTimeout);
        try
        {
            return (await checkpoint.ReadStateAsync(timeout.Token)).Zxid;
        }
        catch (Exception failure) when (failure is LogUnavailableException or OperationCanceledException)
        {
            return -1;
        }
    }

    private void WriteMonitor(Utf8JsonWriter json)
    {
        foreach (var (name, value) in monitor.AllValues())
        {
            json.WritePropertyName(name);
            if (value is string text)
                json.WriteStringValue(text);
            else
                json.WriteRawValue(ServerMonitor.TextOf(value));
        }
    }

    private async ValueTask WriteStatsAsync(AdminResponse response)
    {
        await WriteServerAsync(response);
        await adminListings.WriteConnectionsAsync(response, adminListings.WriteBrief);
    }

    private async ValueTask WriteServerAsync(AdminResponse response)
    {
        var sizes = await store.MeasureAsync();
        var figures = monitor.MeasureSizes();
        var json = response.Json;
        json.WriteString("version", version.ToString());
        json.WriteBoolean("read_only", IsReadOnly);
        json.WriteStartObject("server_stats");
        json.WriteNumber("data_dir_size", sizes.DataBytes);
        json.WriteNumber("log_dir_size", sizes.LogBytes);
        json.WriteNumber("fsync_threshold_exceed_count", monitor.SlowFlushes);
        WriteResponseSizes(json, "client_response_stats");
        json.WriteBoolean("provider_null", false);
        json.WriteNumber("last_processed_zxid", figures.Zxid);
        foreach (var (name, value) in monitor.Values())
        {
            if (name is "server_state")
                json.WriteString(name, (string)value);
            else if (name is "packets_sent" or "packets_received" or "outstanding_requests" or "avg_latency"
                or "max_latency" or "min_latency" or "uptime" or "auth_failed_count")
            {
                json.WritePropertyName(name);
                json.WriteRawValue(ServerMonitor.TextOf(value));
            }
            else if (name is "num_alive_connections")
                json.WriteNumber("num_alive_client_connections", (int)value);
        }
        json.WriteEndObject();
        WriteResponseSizes(json, "client_response");
        json.WriteNumber("node_count", figures.Znodes);
    }

    private void WriteResponseSizes(Utf8JsonWriter json, string name)
    {
        var sizes = monitor.ResponseSizes;
        json.WriteStartObject(name);
        json.WriteNumber("last_buffer_size", sizes.Last);
        json.WriteNumber("min_buffer_size", sizes.Min);
        json.WriteNumber("max_buffer_size", sizes.Max);
        json.WriteEndObject();
    }

    private void WriteWatchSummary(Utf8JsonWriter json)
    {
        var summary = listings.WatchSummary();
        json.WriteNumber("num_connections", summary.Connections);
        json.WriteNumber("num_paths", summary.Paths);
        json.WriteNumber("num_total_watches", summary.Watches);
    }
}
