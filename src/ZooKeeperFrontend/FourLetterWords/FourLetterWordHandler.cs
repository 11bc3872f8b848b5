using System.Collections.Frozen;
using System.Globalization;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>Answers four-letter words in ZooKeeper's formats.</summary>
/// <remarks>Responses are enumerated lazily, since some list a million watches.</remarks>
internal sealed class FourLetterWordHandler(
    FrontendOptions options, ServerMonitor monitor, ServerStatistics statistics, ConnectionTable connections,
    ServerListings listings, ServerVersion version, ServingState serving, IDiagnosisReport diagnosis)
{
    public const string NotServing = "This ZooKeeper instance is not currently serving requests";

    /// <summary>The supported words.</summary>
    public static IReadOnlyList<string> Words { get; } =
    [
        "ruok", "isro", "conf", "dirs", "envi", "mntr", "srvr", "stat", "cons", "crst", "srst", "dump", "wchs", "wchc", "wchp",
        "diag",
    ];

    // ZooKeeper's other words are rejected, instead of being read as the length of a frame.
    private static readonly FrozenSet<string> _known = Words.Concat(["gtmk", "stmk", "hash"]).ToFrozenSet();

    private readonly DumpLines _dumpLines = new(connections, listings);

    /// <summary>Whether the first bytes of a connection are a word; otherwise they are the length of a frame.</summary>
    public static bool IsWord(string text) => _known.Contains(text);

    public static string Rejection(string word) => $"{word} is not executed because it is not in the whitelist.\n";

    /// <summary>The response of a server that serves no clients.</summary>
    public static string AnswerWithoutService(string word, ServerVersion version) => word switch
    {
        "ruok" => "imok",
        "isro" => "null",
        "envi" => EnvironmentText(version),
        _ => $"{NotServing}\n",
    };

    /// <summary>Returns the parts of the response to a word, which may be a rejection.</summary>
    public async ValueTask<IEnumerable<string>> AnswerAsync(string word)
    {
        if (!options.AllFourLetterWords && !options.FourLetterWords.Contains(word))
            return [Rejection(word)];
        if (serving.Mode == ServingMode.None && word is not "diag")
            return [AnswerWithoutService(word, version)];
        return word switch
        {
            "ruok" => ["imok"],
            "isro" => [serving.Mode == ServingMode.ReadOnly ? "ro" : "rw"],
            "conf" => (await options.Configuration()).Select(static line => $"{line}\n"),
            "dirs" => await DirectoriesAsync(),
            "envi" => [EnvironmentText(version)],
            "mntr" => monitor.AllValues().Select(static item => $"zk_{item.Key}\t{ServerMonitor.TextOf(item.Value)}\n"),
            "diag" => [diagnosis.ToJson(), "\n"],
            "srvr" => [.. Heading(), .. ServerLines()],
            "stat" =>
            [
                .. Heading(), "Clients:\n", .. listings.Connections().Select(static connection => connection.ToShortLine()), "\n",
                .. ServerLines(),
            ],
            "cons" => listings.Connections().Select(static connection => connection.ToLine()).Append("\n"),
            "crst" => ResetConnections(),
            "srst" => ResetServer(),
            "dump" => _dumpLines.All(),
            "wchs" => WatchSummary(),
            "wchc" => WatchesBySession(),
            "wchp" => WatchesByPath(),
            _ => [Rejection(word)],
        };
    }

    private static string EnvironmentText(ServerVersion version) =>
        $"Environment:\n{string.Concat(ServerEnvironment.List(version).Select(static item => $"{item.Key}={item.Value}\n"))}";

    private IEnumerable<string> Heading()
    {
        yield return $"Zookeeper version: {version}\n";
        if (serving.Mode == ServingMode.ReadOnly)
            yield return "READ-ONLY mode; serving only read-only clients\n";
    }

    private async ValueTask<IEnumerable<string>> DirectoriesAsync()
    {
        var (data, log) = await options.DataSize();
        return [$"datadir_size: {data}\nlogdir_size: {log}\n"];
    }

    private IEnumerable<string> ServerLines()
    {
        var figures = monitor.MeasureSizes();
        var latency = statistics.Latency;
        yield return string.Create(
            CultureInfo.InvariantCulture, $"Latency min/avg/max: {latency.Min}/{latency.Average:0.0###}/{latency.Max}\n");
        yield return $"Received: {statistics.Received}\nSent: {statistics.Sent}\nConnections: {connections.Count}\n";
        yield return $"Outstanding: {monitor.Outstanding}\nZxid: 0x{figures.Zxid:x}\nMode: {serving.Name}\n";
        yield return $"Node count: {figures.Znodes}\n";
        if (serving.IsDraining)
            yield return "Draining: 1\n";
    }

    private string[] ResetConnections()
    {
        connections.ResetTraffic();
        return ["Connection stats reset.\n"];
    }

    private string[] ResetServer()
    {
        statistics.Reset();
        return ["Server stats reset.\n"];
    }

    private string[] WatchSummary()
    {
        var summary = listings.WatchSummary();
        return
        [
            $"{summary.Connections} connections watching {summary.Paths} paths\n", $"Total watches:{summary.Watches}\n",
        ];
    }

    private IEnumerable<string> WatchesBySession()
    {
        foreach (var (session, paths) in listings.Watches())
        {
            yield return $"0x{session:x}\n";
            foreach (string path in paths)
                yield return $"\t{path}\n";
        }
        yield return "\n";
    }

    private IEnumerable<string> WatchesByPath()
    {
        foreach (var (path, sessions) in listings.WatchesByPath())
        {
            yield return $"{path}\n";
            foreach (long session in sessions)
                yield return $"\t0x{session:x}\n";
        }
        yield return "\n";
    }
}
