using System.Text;
using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>The auth request by which a client announces that it reads all frames of a TLS record. As with a name, other servers
/// accept and ignore it.</summary>
internal static class SharedRecords
{
    /// <summary>The data of the request. It is a constant, so that a silo need not load this assembly.</summary>
    public const string Text = "tls=shared-records";

    public static Credential Announcement { get; } = new(ClientNames.Scheme, Encoding.UTF8.GetBytes(Text));
}
