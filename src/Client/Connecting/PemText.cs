using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace Coordination.Client.Connecting;

/// <summary>The text of a PEM file, and its path for messages.</summary>
internal sealed partial class PemText(string path, string text)
{
    public bool HasEncryptedKey => Has("ENCRYPTED PRIVATE KEY");

    /// <remarks>.NET skips a block that it cannot decode, so a file that is half written would seem to be valid.</remarks>
    /// <exception cref="CryptographicException">There is no certificate, or one is incomplete.</exception>
    public X509Certificate2Collection ReadCertificates()
    {
        var all = new X509Certificate2Collection();
        foreach (Match block in Block().Matches(text).Where(static block => block.Groups["label"].Value == "CERTIFICATE"))
        {
            try
            {
                all.Add(X509Certificate2.CreateFromPem(block.ValueSpan));
            }
            catch (CryptographicException failure)
            {
                throw new CryptographicException($"certificate {all.Count + 1} of {path} is incomplete or damaged", failure);
            }
        }
        string hint = Has("BEGIN PKCS7") ? ". Convert it with openssl pkcs7 -print_certs"
            : Has("BEGIN TRUSTED CERTIFICATE") ? ". Convert it with openssl x509"
            : text.StartsWith("MI", StringComparison.Ordinal) ? ". If it is a key store in Base64, decode it"
            : "";
        return all.Count > 0 ? all : throw new CryptographicException($"{path} contains no certificate in the PEM format{hint}");
    }

    /// <summary>Returns the first certificate of a chain, with the key in this file.</summary>
    /// <exception cref="CryptographicException">The key cannot be read, or is that of another certificate.</exception>
    public X509Certificate2 AddKeyTo(X509Certificate2 first, string? password)
    {
        string key = string.Join('\n', Block().Matches(text));
        try
        {
            return password is null
                ? X509Certificate2.CreateFromPem(first.ExportCertificatePem(), key)
                : X509Certificate2.CreateFromEncryptedPem(first.ExportCertificatePem(), key, password);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw new CryptographicException($"{path} {DescribeKeyProblem(first, password)}.", failure);
        }
    }

    // .NET skips a block without white space around it, but ZooKeeper reads such joined files. A block after a # is commented out.
    [GeneratedRegex(@"(?<=^|[^!-~]|-----)(?<!# )-----BEGIN (?<label>[A-Z ]+)-----[^-]*(-----END \k<label>-----)?")]
    private static partial Regex Block();

    private bool Has(string part) => text.Contains(part, StringComparison.Ordinal);

    private string DescribeKeyProblem(X509Certificate2 first, string? password)
    {
        if (!Has("PRIVATE KEY"))
            return "contains no private key in the PEM format";
        if (Has("Proc-Type: 4,ENCRYPTED"))
            return "has a key with OpenSSL's old encryption. Convert it with openssl pkcs8 -topk8";
        if (HasEncryptedKey == (password is null))
            return HasEncryptedKey ? "has an encrypted key, but no password is given" : "has a key that needs no password";
        string problem = $"has no valid key for {first.Subject}, which is the first certificate of the chain";
        return HasEncryptedKey ? $"{problem}, or its password is wrong" : problem;
    }
}
