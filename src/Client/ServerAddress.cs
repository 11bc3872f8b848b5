using System.Globalization;
using System.Net;

namespace Coordination.Client;

/// <summary>An entry of a connection string, or one of the servers to which it resolves.</summary>
/// <param name="Host">The name or IP address in the connection string. TLS and Kerberos verify it.</param>
/// <param name="Port">The port; 0 for a custom transport.</param>
internal sealed record ServerAddress(string Host, int Port)
{
    private const ushort DefaultPort = 2181;

    /// <summary>The IP addresses, in the order in which to try them. Empty until the host is resolved.</summary>
    internal IPAddress[] Addresses { get; init; } = [];

    /// <summary>Whether <see cref="Host"/> is also the name of other servers.</summary>
    internal bool SharesName { get; init; }

    /// <summary>The name or IP address that leads only to this server.</summary>
    internal string OwnHost => SharesName ? Addresses[0].ToString() : Host;

    /// <summary>The entry of the connection string.</summary>
    internal ServerAddress Entry => new(Host, Port);

    /// <inheritdoc/>
    /// <summary>Parses <c>host</c>, <c>host:port</c> or <c>[address]:port</c>; returns null if the text is invalid.</summary>
    internal static ServerAddress? TryParse(string text)
    {
        int colon = text.LastIndexOf(':');
        // An IPv6 address without brackets has no port.
        bool hasPort = colon >= 0 && (text.IndexOf(':', StringComparison.Ordinal) == colon || text[..colon].EndsWith(']'));
        string host = (hasPort ? text[..colon] : text).Trim('[', ']');
        ushort port = DefaultPort;
        if (hasPort && !ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port))
            return null;
        return host.Length > 0 && port > 0 ? new ServerAddress(host, port) : null;
    }

    public bool Equals(ServerAddress? other) =>
        other is not null && Host.Equals(other.Host, StringComparison.OrdinalIgnoreCase) && Port == other.Port
        && Addresses.SequenceEqual(other.Addresses);

    /// <inheritdoc/>
    public override int GetHashCode() =>
        HashCode.Combine(Host.GetHashCode(StringComparison.OrdinalIgnoreCase), Port, Addresses.FirstOrDefault());

    /// <inheritdoc/>
    public override string ToString() =>
        Port == 0 ? Host : OwnHost.Contains(':', StringComparison.Ordinal) ? $"[{OwnHost}]:{Port}" : $"{OwnHost}:{Port}";
}
