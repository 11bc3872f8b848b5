using System.Security.Cryptography;
using System.Text;
using Coordination.Client.Connecting;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>The server's side of a DIGEST-MD5 login (RFC 2831) on one connection.</summary>
/// <remarks>The exchange consists of an empty token and the response. After a failure the client must reconnect to try
/// again.</remarks>
/// <param name="users">The users who can log in.</param>
/// <param name="nonce">The server's nonce, which must not be reused.</param>
internal sealed class DigestMd5Exchange(SaslUsers users, string nonce)
{
    /// <summary>The name of every ZooKeeper server, as realm and as host.</summary>
    public const string Realm = "zk-sasl-md5";

    private const string DigestUri = "zookeeper/" + Realm;
    private const int MaxTokenLength = 4096;
    private const string FirstNonceCount = "00000001";

    private State _state = State.Initial;

    private enum State
    {
        Initial,
        Challenged,
        Ended,
    }

    /// <summary>The user, once the login has succeeded.</summary>
    public string? AuthenticatedUser { get; private set; }

    /// <summary>Which of its passwords the user has proved.</summary>
    public string? ProvedPassword { get; private set; }

    /// <summary>Evaluates the client's next token.</summary>
    /// <returns>The server's token; null if the login has failed.</returns>
    public byte[]? Evaluate(ReadOnlySpan<byte> token)
    {
        var state = _state;
        _state = State.Ended;
        switch (state)
        {
            case State.Initial when token.IsEmpty:
                _state = State.Challenged;
                return Encoding.ASCII.GetBytes(
                    $"realm=\"{Realm}\",nonce=\"{nonce}\",qop=\"auth\",charset=utf-8,algorithm=md5-sess");
            case State.Challenged when token.Length <= MaxTokenLength
                && DigestMd5Directives.TryParse(token, out var response) && IsValid(response):
                return Verify(response);
            default:
                return null;
        }
    }

    // Checks everything but the digest.
    private bool IsValid(DigestMd5Directives response) =>
        response["nonce"] == nonce
        && response["nc"] == FirstNonceCount
        && response["realm"] == Realm
        && (response["qop"] ?? "auth") == "auth"
        && string.Equals(response["digest-uri"], DigestUri, StringComparison.OrdinalIgnoreCase)
        && response["charset"] is null or "utf-8"
        && response["username"] is not null
        && response["cnonce"] is { Length: > 0 }
        && response["response"] is not null;

    private byte[]? Verify(DigestMd5Directives response)
    {
        bool isUtf8 = response["charset"] is not null;
        string user = isUtf8 ? Utf8(response["username"]!) : response["username"]!;
        string[] passwords = [.. users.Passwords[user]];
        byte[] received = Encoding.Latin1.GetBytes(response["response"]!);
        string? proof = null;
        // An unknown user takes as long as a wrong password, and one password as long as two.
        for (int i = 0; i < SaslUsers.MaxPasswords; i++)
        {
            bool exists = i < passwords.Length;
            byte[] secret = DigestMd5.Secret(user, Realm, exists ? passwords[i] : nonce, isUtf8);
            var digests = new DigestMd5(
                secret, nonce, response["cnonce"]!, FirstNonceCount, response["digest-uri"]!, response["authzid"]);
            bool isCorrect = CryptographicOperations.FixedTimeEquals(Encoding.Latin1.GetBytes(digests.ClientResponse()), received);
            if (isCorrect && exists)
            {
                proof = digests.ServerResponse();
                ProvedPassword = passwords[i];
            }
        }
        if (proof is null)
            return null;
        AuthenticatedUser = user;
        return Encoding.ASCII.GetBytes($"rspauth={proof}");
    }

    private static string Utf8(string latin1) => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(latin1));
}
