using System.Text;
using Coordination.Client;
using Coordination.Inspection.Control;
using Coordination.Inspection.Servers;

namespace Coordination.Tool.Connecting;

/// <summary>Logs in as the local superuser of a silo on this machine, for the commands that need an administrator.</summary>
internal static class LocalLogin
{
    /// <summary>What to do if a silo rejects such a command.</summary>
    public const string Advice = "run this command as the superuser (--digest super:PASSWORD). If the silo has none, run it "
        + "without a login on the silo's machine, as the silo's user or as root";

    // A port has one silo, but other users can write files that name it. A connection may have only so many identities.
    private const int MaxLogins = 8;

    /// <summary>Returns options that send each silo the login in its own file, unless they have a login already.</summary>
    /// <remarks>If some of the servers have a file, the options name only these, because the others would reject the command.
    /// </remarks>
    /// <param name="options">The options, without a root.</param>
    /// <param name="servers">The servers of their connection string.</param>
    /// <param name="cancellationToken">Cancels the resolution of names.</param>
    public static async Task<CoordinationClientOptions> AddAsync(
        CoordinationClientOptions options, IEnumerable<ServerAddress> servers, CancellationToken cancellationToken)
    {
        if (HasLogin(options))
            return options;
        // The files are read for each connection, because a silo that restarts has a new login.
        options = options with { ServerCredentials = FindCredentials };
        var files = FindFiles();
        if (files.Count == 0)
            return options;
        var local = (await ServerExpansion.ExpandAsync(servers, options, cancellationToken))
            .SelectMany(static server => server.Addresses, static (server, address) => (server.Entry, Address: address))
            .Where(one => files.Exists(file => file.Names(one.Address, one.Entry.Port))).ToList();
        return local.Count == 0 ? options : options with
        {
            ConnectionString = string.Join(',', local.Select(static one => one.Entry).Distinct()),
            Resolver = host =>
            [
                .. local.Where(one => one.Entry.Host.Equals(host, StringComparison.OrdinalIgnoreCase))
                    .Select(static one => one.Address).Distinct(),
            ],
        };
    }

    private static bool HasLogin(CoordinationClientOptions options) =>
        options is not { Credentials: [], Sasl: null, Kerberos: null, Tls: null or { ClientCertificateContext: null } };

    // The client can connect to any address of a server. For example, another program can have the same port at ::1.
    private static Credential[] FindCredentials(ServerAddress server) =>
    [
        .. FindFiles().Where(file => server.Addresses is [_, ..] all && all.All(address => file.Names(address, server.Port)))
            .Select(static file => file.Login).Distinct().Take(MaxLogins)
            .Select(static login => new Credential("digest", Encoding.UTF8.GetBytes(login))),
    ];

    // An embedded server has its file in its data folder. Only on Linux can that be found from any other folder.
    private static List<SuperuserFile> FindFiles()
    {
        string[] folders = [.. SuperuserFile.SharedFolders, ".", "coordination-data"];
        var paths = folders.SelectMany(SuperuserFile.ListLive).Concat(OperatingSystem.IsLinux() ? ListOpenFiles() : []);
        return [.. paths.Select(SuperuserFile.TryRead).OfType<SuperuserFile>()];
    }

    // This also finds a file that was deleted, as systemd does in /dev/shm when the silo's user logs out.
    private static IEnumerable<string> ListOpenFiles() =>
        TryList(static () => File.ReadAllLines("/proc/locks"))
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(static fields => fields is [_, "FLOCK", _, "READ", _, ..]).Select(static fields => fields[4]).Distinct()
            .SelectMany(static process => TryList(() => Directory.GetFiles($"/proc/{process}/fd")))
            .Where(IsSuperuserFile);

    private static bool IsSuperuserFile(string descriptor)
    {
        try
        {
            return Path.GetFileName(new FileInfo(descriptor).LinkTarget.AsSpan()).StartsWith(SuperuserFile.Prefix);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // A process can end at any time, or belong to another user.
    private static string[] TryList(Func<string[]> list)
    {
        try
        {
            return list();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
