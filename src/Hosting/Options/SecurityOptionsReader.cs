using Coordination.Engine.Security;
using Coordination.ZooKeeperFrontend.Authentication;

namespace Coordination.Hosting.Options;

/// <summary>Reads the options for the authentication of clients.</summary>
internal static class SecurityOptionsReader
{
    private static readonly string[] _schemes =
        [AuthenticationScheme.Digest, AuthenticationScheme.Ip, AuthenticationScheme.Sasl, "x509"];

    public static DigestAlgorithm DigestAlgorithm(IConfiguration values) =>
        KnownOptions.DigestAlgorithm.Text(values) is not { } name ? Engine.Security.DigestAlgorithm.Sha1
        : Engine.Security.DigestAlgorithm.Find(name) ?? throw KnownOptions.DigestAlgorithm.Invalid(
            name, $"one of {string.Join(", ", Engine.Security.DigestAlgorithm.Names)}");

    public static string? SuperDigest(IConfiguration values)
    {
        if (KnownOptions.SuperDigest.Text(values) is not { } text)
            return null;
        int colon = text.IndexOf(':');
        var algorithm = DigestAlgorithm(values);
        byte[] hash = new byte[algorithm.Length + 1];
        if (colon < 1 || !Convert.TryFromBase64String(text[(colon + 1)..], hash, out int length) || length != algorithm.Length)
        {
            // Without the value, which can be a password.
            throw new OptionException(
                "--super-digest must be super:HASH, where HASH is the hash of super:PASSWORD in base64, by --digest-algorithm "
                + $"({KnownOptions.DigestAlgorithm.Text(values) ?? "SHA1"})");
        }
        return text;
    }

    /// <returns>The schemes of which a client must use one; empty if it need not authenticate.</returns>
    public static IReadOnlySet<string> EnforcedSchemes(IConfiguration values)
    {
        bool isEnforced = KnownOptions.EnforceAuthEnabled.Read(values);
        var schemes = KnownOptions.EnforceAuthSchemes.Read(values);
        if (schemes.FirstOrDefault(static scheme => !_schemes.Contains(scheme)) is { } unknown)
            throw new OptionException($"--enforce-auth-schemes contains {unknown}, but must be a list of {string.Join(", ", _schemes)}");
        if (isEnforced && schemes.Count == 0)
            throw new OptionException("--enforce-auth-enabled needs --enforce-auth-schemes");
        bool isUndecided = KnownOptions.EnforceAuthEnabled.Text(values) is null
            && !KnownOptions.SessionRequireClientSaslAuth.Read(values);
        if (isUndecided && schemes.Count > 0)
            throw new OptionException("--enforce-auth-schemes has no effect by itself: set --enforce-auth-enabled true or false");
        if (!isEnforced)
            schemes.Clear();
        // As in ZooKeeper, no other scheme can replace a required SASL login.
        return KnownOptions.SessionRequireClientSaslAuth.Read(values) ? [AuthenticationScheme.Sasl] : schemes;
    }

    public static ConsoleUsers ReadConsoleUsers(IConfiguration values)
    {
        string? path = KnownOptions.ConsoleUsersFile.Text(values);
        try
        {
            return new ConsoleUsers(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new OptionException($"cannot read {KnownOptions.ConsoleUsersFile} {path}: {e.Message}");
        }
    }

    public static SaslRights SaslRights(SiloOptions options) =>
        new(options[KnownOptions.SuperUser], HasZooKeepersRule: KnownOptions.ZooCfg.Text(options.Values) is not null);

    /// <exception cref="OptionException">An option needs SASL users, but there are none.</exception>
    public static void Check(SiloOptions options)
    {
        if (options.Sasl.IsEnabled)
            return;
        if (options.EnforcedAuthSchemes.SetEquals([AuthenticationScheme.Sasl]))
            throw new OptionException("clients must authenticate with SASL, but --sasl-users-file is not set, nor a keytab");
        if (options[KnownOptions.SuperUser].Count > 0)
            throw new OptionException("--super-user needs --sasl-users-file, which contains the users, or --kerberos-keytab");
    }
}
