using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Client;

namespace Coordination.Inspection.Servers;

/// <summary>A connection of a client to a server.</summary>
/// <param name="Session">The session of the client.</param>
/// <param name="Address">The address of the client.</param>
/// <param name="Server">The server.</param>
/// <param name="Since">When the client connected, in milliseconds since 1970; null if the server does not say.</param>
/// <param name="Timeout">The timeout of the session in milliseconds.</param>
/// <param name="ClientName">The name that the client has given itself; null for none.</param>
internal sealed record ClientConnection(
    long Session, string Address, ServerAddress Server, long? Since, int Timeout, string? ClientName);

/// <summary>The connections to all servers of the connection string, as far as the servers list them.</summary>
internal sealed partial class ConnectionList
{
    private readonly Dictionary<long, ClientConnection> _connections = [];
    private readonly List<string> _problems = [];
    private readonly HashSet<string> _asked = [];

    private ConnectionList()
    {
    }

    /// <summary>Why connections are missing, if a server is the reason.</summary>
    public IReadOnlyList<string> Problems => _problems;

    public IEnumerable<ClientConnection> All => _connections.Values;

    /// <summary>Asks all servers.</summary>
    /// <param name="queries">The servers.</param>
    /// <param name="adminPort">The port of their admin servers; null to send the four-letter word <c>cons</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task<ConnectionList> ReadAsync(ServerQueries queries, int? adminPort, CancellationToken cancellationToken)
    {
        var list = new ConnectionList();
        await list.AddAsync(queries, adminPort, cancellationToken);
        return list;
    }

    /// <summary>Adds the connections of the servers that were not asked yet.</summary>
    public async Task AddAsync(ServerQueries queries, int? adminPort, CancellationToken cancellationToken)
    {
        var servers = (await queries.FindServersAsync(cancellationToken)).Where(server => !_asked.Contains($"{server}")).ToList();
        _asked.UnionWith(servers.Select(static server => $"{server}"));
        var answers = await Task.WhenAll(servers.Select(server => adminPort is { } port
            ? queries.AskAdminAsync(server, port, "connections", cancellationToken)
            : queries.AskAsync(server, "cons", cancellationToken)));
        foreach (var answer in answers)
        {
            if (answer.Text is null)
                _problems.Add(answer.Problem);
            else if (adminPort is null)
                TakeLines(answer.Server, answer.Text);
            else
                TakeJson(answer.Server, answer.Text);
        }
    }

    public ClientConnection? Find(long session) => _connections.GetValueOrDefault(session);

    private void TakeLines(ServerAddress server, string text)
    {
        foreach (Match line in ConnectionLine().Matches(text))
        {
            Add(
                server, line.Groups["address"].Value,
                long.Parse(line.Groups["session"].Value, NumberStyles.HexNumber, CultureInfo.InvariantCulture),
                long.TryParse(line.Groups["since"].Value, CultureInfo.InvariantCulture, out long since) ? since : null,
                int.TryParse(line.Groups["timeout"].Value, CultureInfo.InvariantCulture, out int timeout) ? timeout : 0,
                line.Groups["name"] is { Success: true } name ? name.Value : null);
        }
    }

    private void TakeJson(ServerAddress server, string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            foreach (string name in (string[])["connections", "secure_connections"])
            {
                if (!document.RootElement.TryGetProperty(name, out var connections))
                    continue;
                foreach (var connection in connections.EnumerateArray())
                {
                    // A connection without a session has no id, or 0.
                    if (connection.TryGetProperty("session_id", out var session) && session.GetInt64() != 0)
                    {
                        var since = connection.GetProperty("established");
                        Add(
                            server, connection.GetProperty("remote_socket_address").GetString() ?? "", session.GetInt64(),
                            since.ValueKind == JsonValueKind.Number ? since.GetInt64() : null,
                            connection.GetProperty("session_timeout").GetInt32(),
                            connection.TryGetProperty("client_name", out var client) ? client.GetString() : null);
                    }
                }
            }
        }
        catch (Exception exception)
            when (exception is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            _problems.Add($"the port of {server} that --admin-port names belongs to another program");
        }
    }

    // A client that has moved is in the lists of both servers until the first one notices.
    private void Add(ServerAddress server, string address, long session, long? since, int timeout, string? clientName)
    {
        // Java puts the name of the host before the address, or only a slash.
        address = address[(address.IndexOf('/', StringComparison.Ordinal) + 1)..];
        if (!_connections.TryGetValue(session, out var known) || since > known.Since)
            _connections[session] = new ClientConnection(session, address, server, since, timeout, clientName);
    }

    // " /127.0.0.1:40512[1](queued=0,recved=3,sent=3,sid=0x1000034c0000002,lop=PING,est=1767225600000,to=10000,...)"
    [GeneratedRegex(
        @"^ *(?<address>\S+)\[\d+\]\(.*?\bsid=0x(?<session>[0-9a-f]{1,16}),(?:.*?\best=(?<since>\d+),)?(?:to=(?<timeout>\d+))?"
        + @"(?:[^)\n]*\) name=(?<name>.+))?",
        RegexOptions.Multiline)]
    private static partial Regex ConnectionLine();
}
