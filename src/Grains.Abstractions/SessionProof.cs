using Orleans.Runtime;

namespace Coordination.Grains;

/// <summary>Sends the password of a session with calls to its grain, whose parameters do not prove that the caller may use the
/// session.</summary>
/// <remarks>It is in Orleans' request context, because the signatures of released methods cannot change.</remarks>
internal static class SessionProof
{
    private const string Key = "coordination.session";

    /// <summary>The password that came with the current call; null if there is none.</summary>
    public static byte[]? Received => RequestContext.Get(Key) as byte[];

    /// <summary>Sends a password with all later calls of the current async method.</summary>
    public static void Send(byte[] password) => RequestContext.Set(Key, password);
}
