using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Coordination.Grains.Messages;
using Coordination.Protocol;

namespace Coordination.Server.Sessions;

/// <summary>Signs the identities in session tickets, so that any silo of the cluster can verify them.</summary>
/// <remarks>
/// <para>Clients of 0.8.0 return only the fields of a ticket that they know, and expect a password of 16 bytes and exactly the
/// identities that they proved. So the signature is the second half of the session's password, which the silo that opens the
/// session chooses.</para>
/// <para>The password remains the same when the session is attached again. If the identities have changed then, the ticket has an
/// additional identity that contains the signature. No ACL matches it, and the scheme <c>auth</c> does not include it.</para>
/// </remarks>
/// <param name="key">The secret that all silos of the cluster share.</param>
internal sealed class TicketSigner(ReadOnlyMemory<byte> key)
{
    /// <summary>The scheme of the identity that is a signature.</summary>
    public const string Scheme = "signature";

    // Half of the password is random: otherwise a later session with the same id could have a password that is already known. The
    // signature can only be guessed online, like the whole password.
    private const int NonceLength = ConnectResponse.PasswordLength / 2;
    private const int NameLength = 18;

    /// <summary>Whether sessions without identities, as those of ZooKeeper clients, get the passwords that ZooKeeper would
    /// choose.</summary>
    public bool UsesZooKeeperPasswords { get; init; }

    /// <summary>Chooses the password of a new session.</summary>
    public byte[] CreatePassword(long sessionId, Identity[] identities)
    {
        if (UsesZooKeeperPasswords && identities.Length == 0)
            return ZooKeeperPassword.Of(sessionId);
        byte[] password = new byte[ConnectResponse.PasswordLength];
        RandomNumberGenerator.Fill(password.AsSpan(0, NonceLength));
        SecondHalf(sessionId, password, identities).CopyTo(password.AsSpan(NonceLength));
        return password;
    }

    /// <summary>Signs the identities of an attachment, unless the session's password does so already.</summary>
    /// <returns>The identities for the ticket.</returns>
    public Identity[] Sign(long sessionId, byte[] password, long attachZxid, Identity[] identities)
    {
        if (identities.Length == 0 || IsSignedByPassword(sessionId, password, identities))
            return identities;
        byte[] signature = Compute(sessionId, attachZxid, password, identities);
        return [.. identities, new Identity(Scheme, Convert.ToBase64String(signature))];
    }

    /// <summary>Computes the name by which a ticket refers to a user's password. Without the cluster's secret, the name does not
    /// help to guess the password.</summary>
    public string NamePassword(string user, string password)
    {
        using var content = new JuteBuffer();
        content.WriteString(user);
        content.WriteString(password);
        return Convert.ToBase64String(HMACSHA256.HashData(DeriveKey("names of passwords"u8), content.WrittenSpan), 0, NameLength);
    }

    /// <summary>Derives a key for another purpose from the secret.</summary>
    public byte[] DeriveKey(ReadOnlySpan<byte> purpose) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key.ToArray(), 32, info: purpose.ToArray());

    /// <summary>The identities of a ticket that was verified.</summary>
    public static Identity[] WithoutSignature(Identity[] identities) =>
        identities is [.., { Scheme: Scheme }] ? identities[..^1] : identities;

    /// <summary>Verifies the identities of a ticket. The caller checks whether its password is that of the session.</summary>
    /// <param name="identities">The identities without the signature.</param>
    /// <returns>Whether a silo of this cluster has signed them; true if there are none.</returns>
    public bool Verify(SessionTicket ticket, out Identity[] identities)
    {
        identities = ticket.Identities ?? [];
        if (identities.Length == 0)
            return true;
        if (identities[^1].Scheme != Scheme)
            return IsSignedByPassword(ticket.SessionId, ticket.Password, identities);
        byte[] signature = Encoding.ASCII.GetBytes(identities[^1].Id ?? "");
        identities = identities[..^1];
        byte[] expected = Compute(ticket.SessionId, ticket.AttachZxid, ticket.Password, identities);
        return CryptographicOperations.FixedTimeEquals(Encoding.ASCII.GetBytes(Convert.ToBase64String(expected)), signature);
    }

    private bool IsSignedByPassword(long sessionId, ReadOnlySpan<byte> password, Identity[] identities) =>
        password.Length == ConnectResponse.PasswordLength
        && CryptographicOperations.FixedTimeEquals(SecondHalf(sessionId, password, identities), password[NonceLength..]);

    private ReadOnlySpan<byte> SecondHalf(long sessionId, ReadOnlySpan<byte> password, Identity[] identities) =>
        Compute(sessionId, attachZxid: 0, password[..NonceLength], identities).AsSpan(0, password.Length - NonceLength);

    // Each part is preceded by its length, so that no two tickets are signed as the same bytes.
    private byte[] Compute(long sessionId, long attachZxid, ReadOnlySpan<byte> password, Identity[] identities)
    {
        using var content = new JuteBuffer();
        content.WriteLong(sessionId);
        content.WriteLong(attachZxid);
        content.WriteBuffer(password);
        foreach (var identity in identities)
        {
            content.WriteBuffer(MemoryMarshal.AsBytes(identity.Scheme.AsSpan()));
            content.WriteBuffer(MemoryMarshal.AsBytes(identity.Id.AsSpan()));
        }
        return HMACSHA256.HashData(key.Span, content.WrittenSpan);
    }
}
