using System.Net;
using System.Security.Cryptography.X509Certificates;
using Coordination.Ensemble.Servers;
using Coordination.Hosting.Options;
using Coordination.Server.Cluster;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Ports;

/// <summary>How <c>status --all</c> reaches the secure client port of this silo.</summary>
internal static class SecurePort
{
    /// <summary>Returns the value for <see cref="Storage.SiloEntry.SecureAddress"/>.</summary>
    public static string? AddressOf(SiloOptions options)
    {
        int port = options.SecureClientEndPoint.Port;
        if (port == 0)
            return null;
        string address = FindAddress(options);
        string host = address[..address.LastIndexOf(':')];
        return FindOtherName(options, host.Trim('[', ']')) is { } name ? $"{host}:{port}/{name}" : $"{host}:{port}";
    }

    /// <summary>Reads the certificate for clients before the silo's start does.</summary>
    /// <returns>Null if there is none, if the start is going to reject it, or if a file can be read only once.</returns>
    public static X509Certificate2? FindCertificate(SiloOptions options)
    {
        try
        {
            return options.Tls is { } tls && tls.Files.All(IsRegularFile) ? TlsFiles.Read(tls).Server.TargetCertificate : null;
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    // A pipe has no length.
    public static bool IsRegularFile(string path) =>
        (File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true) ?? new FileInfo(path))
            is FileInfo { Exists: true, Length: > 0 };

    // Only the host of the result counts.
    private static string FindAddress(SiloOptions options)
    {
        var secure = options.SecureClientEndPoint;
        if (KnownOptions.AdvertisedClientAddress.Text(options.Values) is not null)
            return options.AdvertisedClientAddress;
        if (ConfigText.IsReachable($"{secure}"))
            return $"{secure}";
        var self = ServerList.Parse(KnownOptions.Ensemble.Text(options.Values) ?? "")
            .FirstOrDefault(server => $"{server.Id}" == KnownOptions.ServerId.Text(options.Values));
        return self is { IsWildcard: false } ? self.Address : SiloOptionsReader.GuessAddress(options.Values, IPAddress.Any, 0);
    }

    // Lists of servers often have IP addresses, and certificates only names.
    private static string? FindOtherName(SiloOptions options, string host)
    {
        if (FindCertificate(options) is not { } certificate || IsValidFor(host))
            return null;
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static extension => extension.EnumerateDnsNames())
            .Append(certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false));
        // The name that all silos share also fits those whose addresses can only be assumed. Any label fits a wildcard.
        return names.Prepend($"silo.{options.Cluster}").Select(static name => name.Replace("*", "silo")).FirstOrDefault(IsValidFor);

        bool IsValidFor(string name) => Uri.CheckHostName(name) != UriHostNameType.Unknown && certificate.MatchesHostname(name);
    }
}
