using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Coordination.Compatibility.Tests.Moving.Servers;

/// <summary>A silo or a ZooKeeper server with all four-letter words and an AdminServer.</summary>
internal sealed partial class MonitoredServer : IAsyncDisposable
{
    private static readonly string[] s_words =
        ["ruok", "isro", "conf", "dirs", "envi", "mntr", "srvr", "stat", "cons", "dump", "wchs", "wchc", "wchp", "crst", "srst"];

    private static readonly string[] s_commands =
    [
        "configuration", "connections", "dirs", "dump", "environment", "is_read_only", "last_snapshot", "leader", "monitor", "mntr",
        "observers", "ruok", "server_stats", "srvr", "stats", "voting_view", "watch_summary", "watches", "watches_by_path",
        "connection_stat_reset", "observer_connection_stat_reset", "stat_reset", "nonsense",
    ];

    private readonly HttpClient _http;

    /// <param name="command">The command of ZooKeeper; null for a silo.</param>
    /// <param name="arguments">Further options.</param>
    public MonitoredServer(string? command, params string[] arguments)
    {
        int port = FreePort.Take();
        _http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        Process = SiloProcess.Launch(new SiloOptions
        {
            Command = command,
            NeedsNewProcess = true,
            Arguments = ["--http-port", $"{port}", "--four-letter-words", "*", .. arguments],
        });
    }

    public SiloProcess Process { get; }

    public Task<string> AskAsync(string word) => FourLetterWord.AskAsync(Process.ClientEndPoint, word, Wait.Timeout);

    /// <summary>Waits until the word <c>isro</c> has a response, and that of the command contains a text.</summary>
    public Task WaitForAsync(string word, string command) => Wait.UntilAsync(
        async () =>
        {
            try
            {
                return await AskAsync("isro") == word && (await _http.GetStringAsync("/commands/isro")).Contains(command);
            }
            catch (Exception e) when (e is SocketException or IOException or HttpRequestException)
            {
                return false;
            }
        },
        () => $"isro is not '{word}', or /commands/isro lacks '{command}':\n{Process.Output}");

    /// <summary>Returns a line for each word and command, without what differs between any two servers.</summary>
    /// <param name="sessions">The sessions whose appearances are counted.</param>
    public async Task<List<string>> DescribeAsync(long[] sessions)
    {
        List<string> lines = [];
        foreach (string word in s_words)
            lines.Add($"{word}: {DescribeWord(word, await AskAsync(word), sessions)}");
        // A silo resets its statistics only for an administrator.
        _http.DefaultRequestHeaders.Authorization = Process.SuperuserFile is null ? null : Process.LocalAuthorization;
        foreach (string command in s_commands)
        {
            using var response = await _http.GetAsync($"/commands/{command}");
            // ZooKeeper's failure is a page of Jetty.
            string body = response.IsSuccessStatusCode ? DescribeJson(await response.Content.ReadAsStringAsync(), sessions) : "";
            lines.Add($"/commands/{command}: {(int)response.StatusCode} {body}");
        }
        using var request = new HttpRequestMessage(HttpMethod.Head, "/commands/ruok");
        using var head = await _http.SendAsync(request);
        return [.. lines, $"HEAD: {(int)head.StatusCode}"];
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return Process.DisposeAsync();
    }

    private static string DescribeWord(string word, string text, long[] sessions)
    {
        if (word is "ruok" or "isro" or "wchs" or "crst" or "srst" || text.Contains("not currently serving"))
            return text.ReplaceLineEndings("|");
        int count = sessions.Sum(session => Regex.Count(text, $"0x{session:x}\\b"));
        return $"{count} sessions, {string.Join('|', ComparedText().Matches(text).Select(static match => match.Value))}";
    }

    private static string DescribeJson(string text, long[] sessions)
    {
        using var document = JsonDocument.Parse(text);
        var root = document.RootElement;
        var fields = root.GetProperty("command").GetString() switch
        {
            "monitor" or "environment" => root.EnumerateObject().Where(
                static field => field.Name is "error" or "uptime" or "server_state" or "ephemerals_count" or "zookeeper.version"),
            // Silos do not measure the sizes of proposals.
            _ => root.EnumerateObject().Where(static field => field.Name != "proposal_stats"),
        };
        var described = fields.Select(field => $"{field.Name}={DescribeField(field, sessions)}");
        return string.Join(", ", described.Order(StringComparer.Ordinal));
    }

    private static string DescribeField(JsonProperty field, long[] sessions) => field.Name switch
    {
        "command" or "error" or "read_only" or "is_leader" or "server_state" or "ephemerals_count" or "synced_observers"
            or "num_total_watches" => field.Value.GetRawText(),
        "current_config" => $"{field.Value.EnumerateObject().Count()} servers",
        _ => $"{sessions.Count(session => field.Value.GetRawText().Contains($"{session}"))} sessions",
    };

    [GeneratedRegex(
        @"^(Mode: .*|READ-ONLY.*|zk_server_state.*|zk_ephemerals_count.*|Environment:|clientPort=|datadir_size|.* dump:"
        + @"|Session Sets|Global Sessions|Sessions with Ephemerals.*|\t?/broker)",
        RegexOptions.Multiline)]
    private static partial Regex ComparedText();
}
