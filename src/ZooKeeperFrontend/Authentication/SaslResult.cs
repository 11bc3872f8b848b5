namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>The result of a client's token.</summary>
/// <param name="Token">The server's token; null for none.</param>
internal sealed record SaslResult(byte[]? Token)
{
    /// <summary>The client's id, if the login is complete.</summary>
    public string? User { get; init; }

    /// <summary>The password that the client has proved; null for none, as with Kerberos.</summary>
    public string? Password { get; init; }

    /// <summary>Why the login has failed; null if it has not.</summary>
    public string? Failure { get; private init; }

    public static SaslResult Failed(string reason) => new(Token: null) { Failure = reason };
}
