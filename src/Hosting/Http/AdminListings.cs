using System.Globalization;
using System.Text.Json;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Http;

/// <summary>The lists of the AdminServer: connections, sessions and watches.</summary>
internal sealed class AdminListings(ServerListings listings)
{
    public async ValueTask WriteConnectionsAsync(AdminResponse response, Action<Utf8JsonWriter, ConnectionSnapshot> write)
    {
        foreach (bool isSecure in (bool[])[false, true])
        {
            response.Json.WriteStartArray(isSecure ? "secure_connections" : "connections");
            foreach (var connection in listings.Connections())
            {
                if (connection.IsSecure != isSecure)
                    continue;
                response.Json.WriteStartObject();
                write(response.Json, connection);
                response.Json.WriteEndObject();
                await response.SendChunkAsync();
            }
            response.Json.WriteEndArray();
        }
    }

    /// <summary>Writes a connection for the command <c>stats</c>.</summary>
    public void WriteBrief(Utf8JsonWriter json, ConnectionSnapshot connection)
    {
        json.WriteString("remote_socket_address", connection.Remote.ToString());
        json.WriteNumber("interest_ops", connection.InterestOperations);
        json.WriteNumber("outstanding_requests", connection.Outstanding);
        json.WriteNumber("packets_received", connection.Received);
        json.WriteNumber("packets_sent", connection.Sent);
    }

    /// <summary>Writes a connection for the command <c>connections</c>.</summary>
    public void WriteFull(Utf8JsonWriter json, ConnectionSnapshot connection)
    {
        WriteBrief(json, connection);
        if (connection.SessionId == 0)
            return;
        json.WriteNumber("session_id", connection.SessionId);
        json.WriteString("last_operation", connection.LastOperationName);
        json.WriteNumber("established", connection.Established);
        json.WriteNumber("session_timeout", connection.SessionTimeout);
        json.WriteNumber("last_cxid", connection.LastXid);
        json.WriteNumber("last_zxid", connection.LastZxid);
        json.WriteNumber("last_response_time", connection.LastAnswered);
        json.WriteNumber("last_latency", connection.LastLatency);
        json.WriteNumber("min_latency", connection.MinLatency);
        json.WriteNumber("avg_latency", connection.AverageLatency);
        json.WriteNumber("max_latency", connection.MaxLatency);
        if (connection.ClientName is { } name)
            json.WriteString("client_name", name);
    }

    /// <summary>Lists the sessions by expiry time, and the ephemeral znodes by session.</summary>
    public async ValueTask WriteDumpAsync(AdminResponse response, Func<string, bool> maySee)
    {
        response.Json.WriteStartObject("expiry_time_to_session_ids");
        foreach (var (time, sessions) in listings.ListsExpiries ? listings.Expiries() : [])
            await WriteAsync(response, Text(time), sessions);
        response.Json.WriteEndObject();
        response.Json.WriteStartObject("session_id_to_ephemeral_paths");
        foreach (long session in listings.SessionsWithEphemerals())
            await WriteAsync(response, Text(session), listings.EphemeralsOf(session).Where(maySee));
        response.Json.WriteEndObject();
    }

    public async ValueTask WriteWatchesAsync(AdminResponse response, Func<string, bool> maySee)
    {
        response.Json.WriteStartObject("session_id_to_watched_paths");
        foreach (var (session, paths) in listings.Watches())
            await WriteAsync(response, Text(session), paths.Where(maySee));
        response.Json.WriteEndObject();
    }

    public async ValueTask WriteWatchesByPathAsync(AdminResponse response, Func<string, bool> maySee)
    {
        response.Json.WriteStartObject("path_to_session_ids");
        foreach (var (path, sessions) in listings.WatchesByPath().Where(watched => maySee(watched.Key)))
            await WriteAsync(response, path, sessions);
        response.Json.WriteEndObject();
    }

    private static async ValueTask WriteAsync(AdminResponse response, string name, IEnumerable<long> sessions)
    {
        response.Json.WriteStartArray(name);
        foreach (long session in sessions)
        {
            response.Json.WriteNumberValue(session);
            await response.SendChunkAsync();
        }
        response.Json.WriteEndArray();
    }

    private static async ValueTask WriteAsync(AdminResponse response, string name, IEnumerable<string> paths)
    {
        response.Json.WriteStartArray(name);
        foreach (string path in paths)
        {
            response.Json.WriteStringValue(path);
            await response.SendChunkAsync();
        }
        response.Json.WriteEndArray();
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
