using System.Net;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Options;

/// <summary>The options of the web console and the HTTP API.</summary>
internal sealed record ConsoleOptions
{
    public bool IsEnabled { get; init; }

    /// <summary>Whether requests other than loopback requests are served, which needs an explicit <c>--console true</c>.</summary>
    public bool AllowsRemote { get; init; }

    public bool AllowsAnonymousRead { get; init; }

    /// <summary>The path below which a proxy serves the console, without a final slash; empty if there is none.</summary>
    public string PathPrefix { get; init; } = "";

    /// <summary>The users in <c>--console-users-file</c>.</summary>
    public required ConsoleUsers Users { get; init; }

    public required IReadOnlySet<string> ReadOnlyUsers { get; init; }

    public bool HasOrleansDashboard { get; init; }

    /// <summary>TLS on the HTTP port; null if it is not encrypted.</summary>
    public TlsOptions? Tls { get; init; }

    public static ConsoleOptions Read(IConfiguration values)
    {
        bool isRequested = KnownOptions.Console.Read(values);
        return new ConsoleOptions
        {
            IsEnabled = KnownOptions.Console.Text(values) is null
                ? IPAddress.IsLoopback(KnownOptions.HttpAddress.Read(values))
                : isRequested,
            AllowsRemote = isRequested,
            AllowsAnonymousRead = KnownOptions.ConsoleAnonymousRead.Read(values),
            PathPrefix = KnownOptions.ConsolePathPrefix.Read(values),
            Users = SecurityOptionsReader.ReadConsoleUsers(values),
            ReadOnlyUsers = KnownOptions.ConsoleReadOnly.Read(values),
            HasOrleansDashboard = KnownOptions.OrleansDashboard.Read(values),
            Tls = TlsOptionsReader.ReadForHttp(values),
        };
    }

    /// <exception cref="OptionException">An option would have no effect.</exception>
    public void Check(SiloOptions options)
    {
        if (HasOrleansDashboard && !(IsEnabled && options.HttpPort != 0))
            throw new OptionException("--orleans-dashboard needs the console: an --http-port and --console true");
        if (PathPrefix.Length > 0 && !AllowsRemote)
            throw new OptionException("--console-path-prefix is for a proxy, so it needs --console true");
        if (AllowsAnonymousRead && NeedsIdentity(options))
        {
            throw new OptionException(
                "--console-anonymous-read is true, but the silo requires clients to authenticate; remove the option and log in");
        }
        // A misspelled name would leave the user with the right to write. Any name can be that of a certificate.
        var unknown = ReadOnlyUsers.Except(Users.Names).Except(options.SaslPasswords.Select(static user => user.Key))
            .Except([options.SuperDigest?.Split(':')[0]]);
        if (Tls?.Trust is null && unknown.FirstOrDefault() is { } name)
            throw new OptionException(
                $"--console-read-only contains {name}, who is neither in --console-users-file nor in --sasl-users-file");
    }

    // The server would close the session of a visitor without a login.
    private static bool NeedsIdentity(SiloOptions options) =>
        options.EnforcedAuthSchemes.Count > 0 && !options.EnforcedAuthSchemes.Contains("ip");
}
