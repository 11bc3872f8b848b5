using System.Text.RegularExpressions;
using Coordination.Migration.Following;

namespace Coordination.Migration.Files;

/// <summary>The configuration file of a ZooKeeper server, with the servers of its dynamic configuration.</summary>
internal sealed partial record ZooCfg(string Path, IReadOnlyDictionary<string, string> Settings)
{
    // A server's line is ADDRESS;CLIENT-ADDRESS;SECURE-CLIENT-ADDRESS.
    private const int ClientPart = 1;
    private const int SecureClientPart = 2;

    public string? DataDir => this["dataDir"];

    public string? DataLogDir => this["dataLogDir"];

    public int ServerCount => Servers.Count();

    public bool IsEnsembleOfOne =>
        ServerCount == 1 && "false".Equals(this["standaloneEnabled"], StringComparison.OrdinalIgnoreCase);

    public IEnumerable<QuorumServer> QuorumServers =>
        Servers.SelectMany(static server => QuorumServer.ParseAll($"{server.Key}={server.Value}", "localhost"));

    /// <summary>The <c>server.N</c> lines, each with its first address only, and without its TLS port.</summary>
    public IEnumerable<string> ServerLines => Servers.Select(static server =>
        $"{server.Key}={string.Join(';', server.Value.Split(';').Take(2).Select(static part => part.Split('|')[0].Trim()))}"
            .TrimEnd(';'));

    /// <summary>The name of the line that gives this server a TLS port; null if there is none. If the server's id is unknown, each
    /// <c>server.N</c> line counts.</summary>
    public string? SecurePortLine => this["secureClientPort"] is not null
        ? "secureClientPort"
        : Servers.Where(server => PartOf(server.Value, SecureClientPart) is not null)
            .Select(static server => server.Key).FirstOrDefault(name => FindOwnLine() is not { } own || own == name);

    /// <summary>The server's id, without leading zeros: usually the first line of the file <c>myid</c>. Null if it has
    /// none.</summary>
    public string? MyId => (ForcedId ?? ReadMyId() ?? DefaultId) is { } id ? Normalize(id) : null;

    /// <summary>The id that an option sets, or that a container writes to <c>myid</c> at each start.</summary>
    public string? ForcedId { get; init; }

    /// <summary>The id that a container writes to a missing <c>myid</c>.</summary>
    public string? DefaultId { get; init; }

    /// <summary>Whether the line <c>server.N</c> is only what an image writes if no variable lists the servers.</summary>
    public bool HasDefaultServers { get; init; }

    /// <summary>The settings that ZooKeeper ignores in a file, but that are flags of its JVM here.</summary>
    public IReadOnlyList<string> JvmProperties { get; init; } = [];

    /// <summary>The users for which a container writes a JAAS file, as lines <c>user:password</c>; null if it writes
    /// none.</summary>
    public string? SaslUsers { get; init; }

    private IEnumerable<KeyValuePair<string, string>> Servers =>
        Settings.Where(static setting => setting.Key.StartsWith("server.", StringComparison.Ordinal));

    /// <summary>The value of a setting; null if it is missing or empty.</summary>
    public string? this[string name] => Settings.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    /// <summary>Whether a setting is true for Java, which knows no other word for it.</summary>
    public bool IsTrue(string name) => "true".Equals(this[name], StringComparison.OrdinalIgnoreCase);

    /// <exception cref="IOException">A file cannot be read.</exception>
    public static ZooCfg Read(string path) => Of(path, PropertiesFile.Read(path));

    /// <summary>Completes the lines of a file with those of its dynamic configuration.</summary>
    /// <exception cref="IOException">That file cannot be read.</exception>
    public static ZooCfg Of(string path, Dictionary<string, string> settings)
    {
        if (settings.TryGetValue("dynamicConfigFile", out string? dynamic) && dynamic.Length > 0)
        {
            // Both files may have been copied from another machine.
            string beside = System.IO.Path.Join(System.IO.Path.GetDirectoryName(path), System.IO.Path.GetFileName(dynamic));
            foreach (var (name, value) in PropertiesFile.Read(!File.Exists(dynamic) && File.Exists(beside) ? beside : dynamic))
                settings.TryAdd(name, value);
        }
        return new ZooCfg(path, WithoutStrayPasswords(settings));
    }

    public static Dictionary<string, string> WithoutStrayPasswords(Dictionary<string, string> settings) =>
        settings.Select(WithoutStrayPassword).DistinctBy(static setting => setting.Key).ToDictionary();

    /// <summary>Finds the <c>[ADDRESS:]PORT</c> for clients with or without TLS in this server's <c>server.N</c> line.</summary>
    public string? FindClientAddress(bool isSecure) =>
        FindOwnLine() is { } name ? PartOf(Settings[name], isSecure ? SecureClientPart : ClientPart) : null;

    private static string? PartOf(string line, int index) =>
        line.Split(';', StringSplitOptions.TrimEntries).ElementAtOrDefault(index) is { Length: > 0 } part ? part : null;

    private string? FindOwnLine()
    {
        string? id = ServerCount == 1 ? null : MyId;
        return Servers.FirstOrDefault(server => ServerCount == 1 || Normalize(server.Key["server.".Length..]) == id).Key;
    }

    // Messages quote names and values. A lost line end or a mistyped = would put a password there.
    private static KeyValuePair<string, string> WithoutStrayPassword(KeyValuePair<string, string> setting) =>
        setting.Key.EndsWith(".password", StringComparison.Ordinal)
            ? setting : new(PasswordInName().Replace(setting.Key, "..."), PasswordInValue().Replace(setting.Value, "..."));

    [GeneratedRegex(@"(?<=\.password)(?!Path$).+", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex PasswordInName();

    [GeneratedRegex(@"(?<=\.(password|superDigest) ?=).+", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex PasswordInValue();

    private static string Normalize(string id) => long.TryParse(id, out long number) ? $"{number}" : id;

    private string? ReadMyId() => System.IO.Path.Join(DataDir, "myid") is var path && File.Exists(path)
        ? File.ReadLines(path).FirstOrDefault(static line => !string.IsNullOrWhiteSpace(line), "").Trim()
        : null;
}
