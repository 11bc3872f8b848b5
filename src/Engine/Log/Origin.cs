using System.Text;
using Coordination.Engine.Security;
using Coordination.Protocol;

namespace Coordination.Engine.Log;

/// <summary>The client that requested a write, as the log records it: without passwords and their hashes.</summary>
/// <param name="Address">The client's IP address; null for the service and for Orleans clients.</param>
/// <param name="Identities">The other identities. That of the scheme <c>digest</c> is only the name.</param>
/// <param name="IsService">Whether the service itself requested the write.</param>
/// <param name="IsTruncated">Whether identities were left out or shortened, because they exceed the limits.</param>
internal sealed record Origin(string? Address, IReadOnlyList<Identity> Identities, bool IsService, bool IsTruncated)
{
    // A client can invent digest identities, and must not be able to make each of its entries long with them.
    public const int MaxIdentities = 16;
    public const int MaxTextBytes = byte.MaxValue;

    private const byte ServiceFlag = 1;
    private const byte TruncatedFlag = 2;

    /// <summary>The encoded origin of the service's own writes.</summary>
    public static byte[] EncodedService { get; } = [ServiceFlag];

    /// <summary>The name that the client has given itself; null for none. It is not one of the <see cref="Identities"/>.</summary>
    public string? ClientName { get; init; }

    /// <summary>Encodes the origin of a client.</summary>
    public static byte[] Encode(Identity[] identities, string? clientName = null)
    {
        using var buffer = new JuteBuffer();
        buffer.WriteByte(0);
        bool isTruncated = identities.Length > MaxIdentities;
        // Invented identities must not displace verified ones.
        IEnumerable<Identity> recorded = isTruncated
            ? identities.OrderBy(static identity => identity.Scheme == AuthenticationScheme.Digest).Take(MaxIdentities)
            : identities;
        foreach (var (scheme, id) in recorded)
        {
            isTruncated |= !TryWriteWhole(buffer, scheme);
            isTruncated |= !TryWriteWhole(buffer, scheme == AuthenticationScheme.Digest ? DigestIdentity.PublicNameOf(id) : id);
        }
        // Silos that do not know names reject another flag or one more entry, and would list another scheme among the proven
        // identities. They never list the scheme ip there.
        if (clientName is not null && identities.Length < MaxIdentities)
        {
            TryWriteWhole(buffer, ClientNames.Scheme);
            TryWriteWhole(buffer, ClientNames.Prefix + clientName);
        }
        buffer.WriteByteAt(0, isTruncated ? TruncatedFlag : (byte)0);
        return buffer.WrittenSpan.ToArray();
    }

    /// <exception cref="MalformedRecordException">The bytes are malformed.</exception>
    public static Origin Decode(ReadOnlyMemory<byte> encoded)
    {
        var reader = new LogReader(encoded);
        byte flags = reader.ReadByte();
        if (flags > (ServiceFlag | TruncatedFlag))
            throw new MalformedRecordException($"an origin has the unknown flags {flags}");
        string? address = null, clientName = null;
        var identities = new List<Identity>();
        for (int count = 0; reader.Remaining > 0; count++)
        {
            if (count == MaxIdentities)
                throw new MalformedRecordException($"an origin has more than {MaxIdentities} identities");
            var identity = new Identity(ReadText(ref reader), ReadText(ref reader));
            if (identity.Scheme == ClientNames.Scheme && identity.Id.StartsWith(ClientNames.Prefix, StringComparison.Ordinal))
                clientName = identity.Id[ClientNames.Prefix.Length..];
            else if (identity.Scheme == AuthenticationScheme.Ip && address is null)
                address = identity.Id;
            else
                identities.Add(identity);
        }
        return new Origin(address, identities, (flags & ServiceFlag) != 0, (flags & TruncatedFlag) != 0)
        {
            ClientName = clientName,
        };
    }

    // Cuts a long text between two characters.
    private static bool TryWriteWhole(JuteBuffer buffer, string text)
    {
        Span<byte> bytes = stackalloc byte[MaxTextBytes];
        System.Text.Unicode.Utf8.FromUtf16(text, bytes, out int read, out int written);
        buffer.WriteByte((byte)written);
        buffer.WriteRaw(bytes[..written]);
        return read == text.Length;
    }

    private static string ReadText(ref LogReader reader) => Encoding.UTF8.GetString(reader.Take(reader.ReadByte()).Span);
}
