using System.Text;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Orleans.Runtime;

namespace Coordination.Grains.GatewayPort;

/// <summary>The Orleans client whose call is running.</summary>
/// <remarks>Its gateway appends its silo, the address and the certificate to the sender of each message, where the id of an
/// observer would be. Orleans ignores that part when it routes the response, and carries it to the grain on any silo.</remarks>
internal static class CallingClient
{
    private const byte Separator = (byte)'+';

    private static readonly AsyncLocal<GrainId?> s_sender = new();

    /// <summary>The address and the certificate of its connection. Empty for a silo.</summary>
    public static Identity[] Peer => s_sender.Value is { } sender ? PeerOf(sender) : [];

    /// <summary>Its name, and the silo that has received the call. Null where <see cref="Peer"/> is empty.</summary>
    public static (IdSpan Name, SiloAddress Gateway)? Route =>
        s_sender.Value is { } sender && PartsOf(sender) is [_, var silo, _, _]
            ? (WithoutPeer(sender).Key, SiloAddress.FromParsableString(silo)) : null;

    /// <param name="sender">Null for the call of a silo.</param>
    public static void Enter(GrainId? sender) => s_sender.Value = sender;

    public static ReadOnlySpan<byte> NameOf(ReadOnlySpan<byte> key) =>
        key.IndexOf(Separator) is >= 0 and var end ? key[..end] : key;

    /// <summary>Returns the id that a client has at every gateway.</summary>
    public static GrainId WithoutPeer(GrainId sender) => new(sender.Type, new IdSpan(NameOf(sender.Key.AsSpan()).ToArray()));

    public static string OriginOf(SiloAddress silo, string address, string? subject) =>
        $"{silo.ToParsableString()}+{address}+{subject}";

    public static IdSpan KeyOf(ReadOnlySpan<byte> name, string origin) =>
        new([.. name, Separator, .. Encoding.UTF8.GetBytes(origin)]);

    public static Identity[] PeerOf(GrainId sender) => PartsOf(sender) switch
    {
        [_, _, var address, ""] => [new(AuthenticationScheme.Ip, address)],
        [_, _, var address, var subject] => [new(AuthenticationScheme.Ip, address), new(AuthenticationScheme.X509, subject)],
        _ => [],
    };

    private static string[] PartsOf(GrainId sender) => Encoding.UTF8.GetString(sender.Key.AsSpan()).Split('+', 4);
}
