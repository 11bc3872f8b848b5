using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>The auth request by which a client announces that it reads all frames of a TLS record. As with a name, other servers
/// accept and ignore it.</summary>
internal static class SharedRecords
{
    public static Credential Announcement { get; } = new(ClientNames.Scheme, "tls=shared-records"u8.ToArray());

    /// <param name="auth">The record of an auth request.</param>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public static bool IsAnnouncedIn(JuteReader auth)
    {
        auth.ReadInt(); // the type, which is always 0
        return auth.ReadString() == Announcement.Scheme && auth.ReadUtf8(out _).SequenceEqual(Announcement.Data.Span);
    }
}
