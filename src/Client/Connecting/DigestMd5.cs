using System.Security.Cryptography;
using System.Text;

namespace Coordination.Client.Connecting;

/// <summary>The digests of a DIGEST-MD5 login (RFC 2831, 2.1.2.1 and 2.1.3) for the quality of protection <c>auth</c>.</summary>
/// <remarks>Values from a token have one char per byte (ISO 8859-1).</remarks>
/// <param name="secret">The result of <see cref="Secret"/>.</param>
/// <param name="nonce">The server's nonce.</param>
/// <param name="clientNonce">The client's nonce.</param>
/// <param name="count">The nonce count, as 8 hexadecimal digits.</param>
/// <param name="digestUri">The service.</param>
/// <param name="authorizationId">The authorization identity; null for none.</param>
internal sealed class DigestMd5(
    byte[] secret, string nonce, string clientNonce, string count, string digestUri, string? authorizationId)
{
    /// <summary>Computes <c>H(user:realm:password)</c>. Even with UTF-8, a value is hashed in ISO 8859-1 if it can be encoded in
    /// it.</summary>
    public static byte[] Secret(string user, string realm, string password, bool isUtf8) =>
        Hash([.. Encode(user, isUtf8), (byte)':', .. Encode(realm, isUtf8), (byte)':', .. Encode(password, isUtf8)]);

    /// <summary>The client's <c>response</c>.</summary>
    public string ClientResponse() => Compute("AUTHENTICATE:" + digestUri);

    /// <summary>The server's <c>rspauth</c>.</summary>
    public string ServerResponse() => Compute(":" + digestUri);

    private string Compute(string a2)
    {
        string suffix = authorizationId is null ? string.Empty : ":" + authorizationId;
        byte[] first = Hash([.. secret, .. Encoding.Latin1.GetBytes($":{nonce}:{clientNonce}{suffix}")]);
        return HexOfHash($"{Hex(first)}:{nonce}:{count}:{clientNonce}:auth:{HexOfHash(a2)}");
    }

    private static string HexOfHash(string text) => Hex(Hash(Encoding.Latin1.GetBytes(text)));

    private static string Hex(byte[] bytes) => Convert.ToHexStringLower(bytes);

    private static byte[] Encode(string text, bool isUtf8) =>
        isUtf8 && text.Any(static character => character > 0xff)
            ? Encoding.UTF8.GetBytes(text) : Encoding.Latin1.GetBytes(text);

#pragma warning disable CA5351 // DIGEST-MD5 requires this hash
    private static byte[] Hash(byte[] bytes) => MD5.HashData(bytes);
#pragma warning restore CA5351
}
