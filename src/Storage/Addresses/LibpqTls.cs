using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.Storage.Postgres;

namespace Coordination.Storage.Addresses;

/// <summary>Finds and checks the files for TLS by libpq's rules, so that an address is never weaker here than in psql.</summary>
internal static class LibpqTls
{
    // libpq allows the group to read a key of root, as in a Secret of Kubernetes.
    private const UnixFileMode AllowedForKey = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead;

    /// <summary>Completes the parameters with libpq's default files.</summary>
    /// <exception cref="DatabaseException">libpq would reject the files, or they cannot be used here.</exception>
    public static void Resolve(Dictionary<string, string> values, Func<string, string?> readVariable)
    {
        if (values.GetValueOrDefault("sslrootcert") == PostgresTls.SystemRoots)
        {
            values.TryAdd("sslmode", "verify-full");
            if (values["sslmode"] != "verify-full")
                throw Invalid("sslrootcert=system needs sslmode=verify-full");
        }
        string? mode = values.GetValueOrDefault("sslmode");
        // libpq never encrypts a Unix socket.
        bool hasOnlySockets = values.GetValueOrDefault("host", "").Split(',').All(ConnectionSettings.IsSocket);
        if (hasOnlySockets && mode is "require" or "verify-ca" or "verify-full")
            values["sslmode"] = "disable";
        if (hasOnlySockets || mode == "disable")
            return;
        string folder = OperatingSystem.IsWindows()
            ? Path.Join(readVariable("APPDATA"), "postgresql")
            : Path.Join(readVariable("HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".postgresql");
        try
        {
            ResolveRoots(values, folder);
            ResolveOwnCertificate(values, folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Invalid(e.Message.TrimEnd('.'));
        }
    }

    private static void ResolveRoots(Dictionary<string, string> values, string folder)
    {
        string usual = Path.Join(folder, "root.crt");
        if (File.Exists(usual))
            values.TryAdd("sslrootcert", usual);
        if (!values.TryGetValue("sslrootcert", out string? roots))
        {
            if (values.GetValueOrDefault("sslmode") is "verify-ca" or "verify-full")
            {
                throw Invalid(
                    $"sslmode={values["sslmode"]} needs a root certificate, and {usual} does not exist. Set sslrootcert=FILE, or "
                    + "sslmode=verify-full&sslrootcert=system for the authorities of the system");
            }
            return;
        }
        if (roots == PostgresTls.SystemRoots)
            return;
        if (!PemEncoding.TryFind(File.ReadAllText(roots), out _))
            throw Invalid($"{roots} contains no root certificate in the PEM format");
        if (Path.Join(folder, "root.crl") is var revoked && File.Exists(revoked))
            throw Invalid($"lists of revoked certificates are not supported. Remove {revoked} to connect without that check");
    }

    private static void ResolveOwnCertificate(Dictionary<string, string> values, string folder)
    {
        if (Path.Join(folder, "postgresql.crt") is var usual && File.Exists(usual))
            values.TryAdd("sslcert", usual);
        if (!values.TryGetValue("sslcert", out string? certificatePath))
            return;
        string certificate = File.ReadAllText(certificatePath);
        values.TryAdd("sslkey", Path.Join(folder, "postgresql.key"));
        string keyPath = values["sslkey"];
        string key = File.ReadAllText(keyPath);
        if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(keyPath) & ~AllowedForKey) != 0)
            throw Invalid($"other users have access to the key {keyPath}. Run chmod 600 for it");
        // libpq ignores a password that the key does not need. Npgsql would fail.
        if (!key.Contains("ENCRYPTED", StringComparison.Ordinal))
            values.Remove("sslpassword");
        try
        {
            using var own = values.TryGetValue("sslpassword", out string? password)
                ? X509Certificate2.CreateFromEncryptedPem(certificate, key, password)
                : X509Certificate2.CreateFromPem(certificate, key);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw Invalid(
                $"{keyPath} has no usable key for the certificate {certificatePath}. Both must have the PEM format, and an "
                + "encrypted key needs sslpassword. Convert a key in DER or with the old encryption with openssl pkcs8 -topk8");
        }
    }

    private static DatabaseException Invalid(string cause) => new($"the database's TLS settings are invalid: {cause}");
}
