using System.CommandLine;
using System.IO.Enumeration;
using Coordination.Client;
using Coordination.Hosting.Options;
using Coordination.Inspection;
using Coordination.Inspection.Times;
using Coordination.Tool.Commands;
using Coordination.Inspection.Servers;

namespace Coordination.Tool.Connecting;

/// <summary>The options for the servers and for the identities of the client.</summary>
/// <remarks>Each can be set by an environment variable, so that passwords need not be visible in the list of processes.</remarks>
internal static class ConnectionOptions
{
    public const string ServersVariable = "COORDINATION_SERVERS";

    private const string DigestVariable = "COORDINATION_DIGEST";
    private const string DigestHostsVariable = "COORDINATION_DIGEST_HOSTS";
    private const string SaslVariable = "COORDINATION_SASL";
    private const string TimeoutVariable = "COORDINATION_TIMEOUT";
    private const string DefaultServers = "127.0.0.1:2181";
    private const double DefaultTimeout = 5;
    private const double MinTimeout = 0.001;
    private const double MaxTimeout = 24 * 60 * 60;

    private static readonly Option<string> s_servers = new("--servers")
    {
        Description = $"host:port,host:port/root ({ServersVariable}; default {DefaultServers})",
        HelpName = "SERVERS",
        Recursive = true,
    };

    private static readonly Option<string[]> s_digest = new("--digest")
    {
        Description = $"add the digest identity USER:PASSWORD; may be repeated ({DigestVariable})",
        HelpName = "USER:PASSWORD",
        Recursive = true,
    };

    private static readonly Option<string> s_sasl = new("--sasl")
    {
        Description = $"log in by SASL, mechanism DIGEST-MD5 ({SaslVariable})",
        HelpName = "USER:PASSWORD",
        Recursive = true,
    };

    private static readonly Option<string> s_timeout = new("--timeout")
    {
        Description = $"how long to wait for a server, in seconds or with a unit ({TimeoutVariable}; default {DefaultTimeout})",
        HelpName = DurationOption.HelpName,
        Recursive = true,
    };

    public static void AddTo(RootCommand root)
    {
        root.Options.Add(s_servers);
        root.Options.Add(s_digest);
        root.Options.Add(s_sasl);
        KerberosOptions.AddTo(root);
        TlsOptions.AddTo(root);
        root.Options.Add(s_timeout);
        root.Options.Add(RequestLimit.Option);
    }

    /// <summary>Reads the options of the client from the command line and the environment.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="withRoot">Whether the root of the connection string applies.</param>
    /// <exception cref="ToolException">An option is invalid.</exception>
    public static CoordinationClientOptions Read(ParseResult arguments, bool withRoot = true) =>
        Read(arguments, string.Join(',', Servers(arguments)) + (withRoot ? Root(arguments) : ""));

    /// <summary>Reads the options for other servers than those of <c>--servers</c>.</summary>
    /// <exception cref="ToolException">An option is invalid.</exception>
    public static CoordinationClientOptions Read(ParseResult arguments, string connectionString)
    {
        MisspeltVariables.ExpectNone();
        var timeout = ReadTimeout(arguments.GetValue(s_timeout) ?? OptionalVariable(TimeoutVariable));
        int maxRequestLength = RequestLimit.Read(arguments);
        string? sasl = arguments.GetValue(s_sasl) ?? Variable(SaslVariable);
        var kerberos = KerberosOptions.Read(arguments);
        if (sasl is not null && kerberos is not null)
            throw new ToolException(ExitCode.Usage, "--sasl cannot be combined with the options for Kerberos");
        return new CoordinationClientOptions
        {
            ConnectionString = connectionString,
            ConnectTimeout = timeout,
            InitialConnectTimeout = timeout,
            Credentials =
                [.. Digests(arguments, connectionString).Select(static user => Credential.Digest(user.Name, user.Password))],
            Sasl = sasl is null ? null : ToSasl(Split(sasl, "--sasl")),
            Kerberos = kerberos,
            Tls = TlsOptions.Read(arguments),
            LongestRequest = maxRequestLength,
            LongestReply = RequestLimit.ForResponses(maxRequestLength),
        };
    }

    /// <summary>Creates the queries for the servers of the connection string.</summary>
    /// <exception cref="ToolException">An option is invalid.</exception>
    public static ServerQueries Queries(ParseResult arguments) => new(Read(arguments), Servers(arguments));

    /// <summary>Whether the command line itself names the servers.</summary>
    public static bool AreServersGiven(ParseResult arguments) => arguments.GetValue(s_servers) is not null;

    /// <summary>The servers of the connection string.</summary>
    /// <exception cref="ToolException">One of them is invalid.</exception>
    public static IReadOnlyList<ServerAddress> Servers(ParseResult arguments)
    {
        string hosts = ConnectionString(arguments).Split('/')[0];
        string[] servers = hosts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (servers.Length == 0)
            throw new ToolException(ExitCode.Usage, "--servers needs host:port,host:port/root");
        return
        [
            .. servers.Select(static text => ServerArgument.Parse(text)
                ?? throw new ToolException(ExitCode.Usage, $"--servers needs host:port, not '{text}'")),
        ];
    }

    /// <summary>The root of the connection string, as <c>/root</c>; empty if there is none.</summary>
    /// <exception cref="ToolException">It is invalid.</exception>
    public static string Root(ParseResult arguments)
    {
        string text = ConnectionString(arguments);
        int slash = text.IndexOf('/', StringComparison.Ordinal);
        string root = slash < 0 ? "" : text[slash..].TrimEnd().TrimEnd('/');
        return (root.TrimEnd() == root ? Paths.FindProblem(root) : "it ends with a space") is { } problem
            ? throw new ToolException(ExitCode.Usage, $"the root '{root}' in --servers is not a path: {problem}")
            : root;
    }

    /// <summary>A variable that chooses the servers or a login; null if it is missing.</summary>
    /// <exception cref="ToolException">The variable is empty.</exception>
    internal static string? Variable(string name) => ToolHost.Current.ReadVariable(name) switch
    {
        "" => throw new ToolException(ExitCode.Usage, $"{name} is empty. Give it a value, or remove it"),
        var value => value,
    };

    /// <summary>A variable that turns on TLS or a login. It has the values of a silo's flags.</summary>
    /// <exception cref="ToolException">The variable has another value.</exception>
    internal static bool Flag(string name) => Variable(name) is { } text
        && (FlagOption.Parse(text.Trim()) ?? throw new ToolException(ExitCode.Usage, $"{name} needs true or false, not '{text}'"));

    /// <summary>A variable whose default does no harm; null if it is missing or empty.</summary>
    internal static string? OptionalVariable(string name) =>
        ToolHost.Current.ReadVariable(name) is { Length: > 0 } value ? value : null;

    private static string ConnectionString(ParseResult arguments)
    {
        string servers = arguments.GetValue(s_servers) ?? Variable(ServersVariable) ?? DefaultServers;
        if (servers.Split('/')[0].Contains('@') || (servers.Contains("://", StringComparison.Ordinal) && servers.Contains('@')))
            throw new ToolException(ExitCode.Usage, "--servers needs host:port without a login; use --digest or --sasl");
        ConnectionTarget.ExpectOneRoot(servers);
        // Only a root: the servers are the default ones.
        return servers.StartsWith('/') ? DefaultServers + servers : servers;
    }

    private static IEnumerable<(string Name, string Password)> Digests(ParseResult arguments, string connectionString)
    {
        string[] digests = arguments.GetValue(s_digest) is { Length: > 0 } given ? given
            : Variable(DigestVariable) is { } variable && IsDigestVariableFor(connectionString) ? [variable]
            : [];
        return digests.Select(static digest => Split(digest, "--digest"));
    }

    // The container of a silo sets both variables, so that its superuser's password reaches only its own cluster.
    private static bool IsDigestVariableFor(string connectionString)
    {
        if (Variable(DigestHostsVariable)?.Split(',', StringSplitOptions.TrimEntries) is not { } patterns)
            return true;
        return connectionString.Split('/')[0].Split(',', StringSplitOptions.TrimEntries).All(text =>
            ServerArgument.Parse(text) is { } server
            && patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, server.Host)));
    }

    private static SaslCredential ToSasl((string Name, string Password) user) => new(user.Name, user.Password);

    private static (string Name, string Password) Split(string credential, string option)
    {
        int colon = credential.IndexOf(':', StringComparison.Ordinal);
        return colon > 0
            ? (credential[..colon], credential[(colon + 1)..])
            : throw new ToolException(ExitCode.Usage, $"{option} needs USER:PASSWORD");
    }

    private static TimeSpan ReadTimeout(string? text) =>
        text is null ? TimeSpan.FromSeconds(DefaultTimeout)
        : DurationText.TryParseSeconds(text, out double seconds) && seconds is >= MinTimeout and <= MaxTimeout
            ? TimeSpan.FromSeconds(seconds)
            : throw new ToolException(ExitCode.Usage, FormattableString.Invariant(
                $"--timeout needs a number of seconds from {MinTimeout} to {MaxTimeout}, not '{text}'. {DurationOption.Advice}"));
}
