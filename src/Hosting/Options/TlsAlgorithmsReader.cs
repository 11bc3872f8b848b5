using System.Net.Security;
using System.Security.Authentication;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Options;

/// <summary>Reads versions of TLS and cipher suites, with the names that they have in Java.</summary>
internal static class TlsAlgorithmsReader
{
    // Java lists this signal of the protocol among the cipher suites.
    private const string RenegotiationSignal = "TLS_EMPTY_RENEGOTIATION_INFO_SCSV";

    /// <returns>The versions for which there is a cipher suite, and the suites; null for those of the system.</returns>
    /// <exception cref="OptionException">A name is unknown, or no handshake would be possible.</exception>
    public static (SslProtocols, CipherSuitesPolicy?) Read(IConfiguration values, ListOption protocols, ListOption cipherSuites)
    {
        var versions = ReadProtocols(values, protocols);
        if (cipherSuites.Text(values) is not { } text)
            return (versions, null);
        if (OperatingSystem.IsWindows() || OperatingSystem.IsAndroid())
            throw new OptionException($"{cipherSuites} is not supported on this system. Remove it, and use the system's policy");
        var names = cipherSuites.Read(values).Except([RenegotiationSignal]);
        var policy = new CipherSuitesPolicy(names.Select(name => SuiteOf(name, cipherSuites)));
        var usable = SslProtocols.None;
        foreach (var suite in policy.AllowedCipherSuites)
            usable |= versions & VersionOf(suite);
        return usable != SslProtocols.None
            ? (usable, policy)
            : throw cipherSuites.Invalid(text, $"a list with a suite that this system supports for a version in {protocols}");
    }

    private static SslProtocols ReadProtocols(IConfiguration values, ListOption option)
    {
        if (option.Text(values) is not { } text)
            return TlsOptions.AllProtocols;
        var versions = SslProtocols.None;
        foreach (string name in option.Read(values))
        {
            versions |= name.ToUpperInvariant() switch
            {
                "TLS" => TlsOptions.AllProtocols,
                "TLSV1.3" => SslProtocols.Tls13,
                "TLSV1.2" => SslProtocols.Tls12,
                // Old configurations list them, but a silo never accepts them.
                "TLSV1.1" or "TLSV1" or "SSLV3" or "SSLV2HELLO" => SslProtocols.None,
                _ => throw Invalid(),
            };
        }
        return versions != SslProtocols.None ? versions : throw Invalid();

        OptionException Invalid() => option.Invalid(text, "TLSv1.2, TLSv1.3, or both with a comma between them");
    }

    private static TlsCipherSuite SuiteOf(string name, Option option)
    {
        // In Java, the suites that are older than TLS begin with SSL_.
        string standard = name.StartsWith("SSL_", StringComparison.Ordinal) ? $"TLS_{name[4..]}" : name;
        return Enum.IsDefined(typeof(TlsCipherSuite), standard)
            ? Enum.Parse<TlsCipherSuite>(standard)
            : throw new OptionException($"{option} contains {name}, but must list IANA names such as TLS_AES_256_GCM_SHA384");
    }

    // The numbers of the suites of TLS 1.3 begin with 0x13.
    private static SslProtocols VersionOf(TlsCipherSuite suite) =>
        (int)suite >> 8 == 0x13 ? SslProtocols.Tls13 : SslProtocols.Tls12;
}
