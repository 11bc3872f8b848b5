using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Options;

/// <summary>Checks <c>client.portUnification</c> of a zoo.cfg. ZooKeeper starts even if TLS is unusable, and only the TLS clients
/// then fail.</summary>
internal static class PortUnificationCheck
{
    /// <summary>Turns the option off if a silo cannot provide TLS as the file describes it.</summary>
    /// <returns>The reason, if it was turned off.</returns>
    public static Finding[] DisableIfUnusable(ZooCfg file, IConfiguration values)
    {
        // The secure port has the same settings, and its errors stop the start.
        if (!KnownOptions.ClientPortUnification.Read(values) || KnownOptions.SecureClientPort.Read(values) != 0
            || FindProblem(file, values) is not { } problem)
            return [];
        values[KnownOptions.ClientPortUnification.Name] = null;
        return [new Finding("client.portUnification", $"has no effect, so clients with TLS cannot connect: {problem}")];
    }

    private static string? FindProblem(ZooCfg file, IConfiguration values)
    {
        try
        {
            if (new ProtectiveSettings(file, values).OfSecurePort().FirstOrDefault() is { } finding)
                return $"{finding.Subject}: {finding.Problem}";
            TlsFiles.Read(TlsOptionsReader.Read(values)!);
            return null;
        }
        catch (Exception e) when (e is OptionException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}
