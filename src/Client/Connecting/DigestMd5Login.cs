using System.Security.Cryptography;
using System.Text;

namespace Coordination.Client.Connecting;

/// <summary>The client's side of a SASL login with DIGEST-MD5 (RFC 2831).</summary>
/// <param name="credential">The user.</param>
/// <param name="uri">The service and its name.</param>
internal sealed class DigestMd5Login(SaslCredential credential, string uri = "zookeeper/" + DigestMd5Login.DefaultRealm)
    : ISaslLogin
{
    private const string DefaultRealm = "zk-sasl-md5";
    private const string NonceCount = "00000001";
    private const int NonceLength = 16;

    private string? _expectedServerResponse;

    public byte[] FirstToken => [];

    public byte[]? Respond(byte[]? token)
    {
        if (token is null)
            throw Failure(_expectedServerResponse is null ? "a server without SASL support" : "rejected credentials");
        if (!DigestMd5Directives.TryParse(token, out var directives))
            throw Failure("a malformed server token");
        if (_expectedServerResponse is null)
            return Respond(directives);
        return directives["rspauth"] == _expectedServerResponse
            ? null : throw Failure("a server that does not know the password");
    }

    private byte[] Respond(DigestMd5Directives challenge)
    {
        string nonce = challenge["nonce"] ?? throw Failure("a server challenge without a nonce");
        string realm = challenge["realm"] ?? DefaultRealm;
        bool isUtf8 = challenge["charset"] == "utf-8";
        string clientNonce = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(NonceLength));
        byte[] secret = DigestMd5.Secret(credential.User, realm, credential.Password, isUtf8);
        var digests = new DigestMd5(secret, nonce, clientNonce, NonceCount, uri, authorizationId: null);
        _expectedServerResponse = digests.ServerResponse();
        string response = digests.ClientResponse();
        string charset = isUtf8 ? "charset=utf-8," : string.Empty;
        byte[] user = isUtf8 ? Encoding.UTF8.GetBytes(Quote(credential.User)) : Encoding.Latin1.GetBytes(Quote(credential.User));
        return
        [
            .. Encoding.Latin1.GetBytes(charset + "username="), .. user,
            .. Encoding.Latin1.GetBytes(
                $",realm={Quote(realm)},nonce={Quote(nonce)},nc={NonceCount},cnonce=\"{clientNonce}\","
                + $"digest-uri=\"{uri}\",maxbuf=65536,response={response},qop=auth"),
        ];
    }

    private static string Quote(string text) =>
        "\"" + text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal) + "\"";

    private static AuthenticationFailedException Failure(string reason) => new("sasl", reason);
}
