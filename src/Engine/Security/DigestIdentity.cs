using System.Security.Cryptography;
using System.Text;
using Coordination.Protocol;

namespace Coordination.Engine.Security;

/// <summary>Creates the identities of the scheme <c>digest</c>.</summary>
internal static class DigestIdentity
{
    /// <summary>Creates the identity for the credentials in an auth packet, which are <c>name:password</c> in UTF-8.</summary>
    /// <remarks>As in ZooKeeper, the name ends at the first colon, and credentials without a colon are a name.</remarks>
    /// <param name="credentials">The credentials.</param>
    /// <param name="algorithm">The hash algorithm; null for SHA-1.</param>
    public static Identity FromCredentials(ReadOnlySpan<byte> credentials, DigestAlgorithm? algorithm = null)
    {
        string text = Encoding.UTF8.GetString(credentials);
        string name = text.Split(':', 2)[0];
        byte[] hash = (algorithm ?? DigestAlgorithm.Sha1).Hash(Encoding.UTF8.GetBytes(text));
        return new Identity(AuthenticationScheme.Digest, $"{name}:{Convert.ToBase64String(hash)}");
    }

    /// <summary>The name in an id. Empty if the credentials had no colon, because the name is then the secret.</summary>
    public static string PublicNameOf(string id)
    {
        int colon = id.IndexOf(':');
        if (colon < 0)
            return string.Empty;
        string name = id[..colon];
        Span<byte> hash = stackalloc byte[SHA512.HashSizeInBytes];
        return Convert.TryFromBase64Chars(id.AsSpan(colon + 1), hash, out int length)
            && DigestAlgorithm.IsHashOf(hash[..length], Encoding.UTF8.GetBytes(name))
            ? string.Empty
            : name;
    }
}

/// <summary>The hash algorithm for the ids of the scheme <c>digest</c>; ZooKeeper's
/// <c>zookeeper.DigestAuthenticationProvider.digestAlg</c>. All silos of a cluster must use the same.</summary>
internal sealed class DigestAlgorithm
{
    private readonly HashAlgorithmName _name;

    private DigestAlgorithm(HashAlgorithmName name, int length) => (_name, Length) = (name, length);

    /// <summary>The default.</summary>
    public static DigestAlgorithm Sha1 { get; } = new(HashAlgorithmName.SHA1, SHA1.HashSizeInBytes);

    /// <summary>The Java names of the algorithms that this machine supports.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        "SHA1", "SHA-256", "SHA-384", "SHA-512", .. SHA3_256.IsSupported ? new[] { "SHA3-256", "SHA3-384", "SHA3-512" } : [], "MD5",
    ];

    private static DigestAlgorithm[] All { get; } = [.. Names.Select(static name => Find(name)!)];

    /// <summary>The length of a hash in bytes.</summary>
    public int Length { get; }

    /// <summary>Finds an algorithm by its Java name. Returns null if it is not supported.</summary>
    public static DigestAlgorithm? Find(string name) => name.ToUpperInvariant().Replace("-", "", StringComparison.Ordinal) switch
    {
        "SHA" or "SHA1" => Sha1,
        "SHA256" => new(HashAlgorithmName.SHA256, SHA256.HashSizeInBytes),
        "SHA384" => new(HashAlgorithmName.SHA384, SHA384.HashSizeInBytes),
        "SHA512" => new(HashAlgorithmName.SHA512, SHA512.HashSizeInBytes),
        "SHA3256" when SHA3_256.IsSupported => new(HashAlgorithmName.SHA3_256, SHA3_256.HashSizeInBytes),
        "SHA3384" when SHA3_384.IsSupported => new(HashAlgorithmName.SHA3_384, SHA3_384.HashSizeInBytes),
        "SHA3512" when SHA3_512.IsSupported => new(HashAlgorithmName.SHA3_512, SHA3_512.HashSizeInBytes),
        "MD5" => new(HashAlgorithmName.MD5, MD5.HashSizeInBytes),
        _ => null,
    };

    /// <summary>Whether any supported algorithm computes this hash from the credentials.</summary>
    public static bool IsHashOf(ReadOnlySpan<byte> hash, ReadOnlySpan<byte> credentials)
    {
        foreach (var algorithm in All)
        {
            if (algorithm.Length == hash.Length && hash.SequenceEqual(algorithm.Hash(credentials)))
                return true;
        }
        return false;
    }

    public byte[] Hash(ReadOnlySpan<byte> credentials) => CryptographicOperations.HashData(_name, credentials);

    public override string ToString() => _name.ToString();
}
