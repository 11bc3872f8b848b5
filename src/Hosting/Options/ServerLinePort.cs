using System.Globalization;
using Coordination.Ensemble.Servers;
using Coordination.Migration.Files;

namespace Coordination.Hosting.Options;

/// <summary>The client port at the end of this server's item in <c>--ensemble</c>. ZooKeeper listens on it, and the other servers
/// publish it.</summary>
internal static class ServerLinePort
{
    /// <summary>Makes it the client port, unless any source sets one.</summary>
    public static void Apply(IConfiguration values, ZooCfg? file)
    {
        if (KnownOptions.ClientPort.Text(values) is not null || KnownOptions.Ensemble.Text(values) is not { } list)
            return;
        // Its plain port must be set explicitly: see ProtectiveSettings.
        if (file?.SecurePortLine is not null)
            return;
        if (!int.TryParse(KnownOptions.ServerId.Text(values) ?? file?.MyId, CultureInfo.InvariantCulture, out int id))
            return;
        if (FindPort(list, id) is { } port and not "0")
            values[KnownOptions.ClientPort.Name] = port;
    }

    private static string? FindPort(string list, int id)
    {
        try
        {
            var own = ServerList.Parse(list).FirstOrDefault(server => server.Id == id);
            return own?.ClientAddress.Split(':') is [_, .., var port] ? port : null;
        }
        catch (FormatException)
        {
            // EnsembleOptionsReader reports it.
            return null;
        }
    }
}
