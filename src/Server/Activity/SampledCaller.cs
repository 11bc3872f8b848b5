using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Protocol;

namespace Coordination.Server.Activity;

/// <summary>Reduces the logins of a sample to what a report shows. They can take 128 kB, and a sample outlives its session.
/// </summary>
internal static class SampledCaller
{
    /// <summary>How many identities a report shows beside the address.</summary>
    public const int MaxIdentities = 4;

    /// <summary>How many characters a report shows of each, including its scheme.</summary>
    public const int MaxIdentityLength = 200;

    private const int BytesPerIdentity = 96;
    // An address and two usual logins. Like the path of a sample, that much is part of the silo's own memory.
    private const int MaxUncountedBytes = 512;

    /// <returns>The caller for a sample, and the memory that must be counted for it.</returns>
    public static (Caller Caller, int Bytes) Of(Caller caller)
    {
        if (SizeOf(caller) <= MaxUncountedBytes)
            return (caller, 0);
        var logins = caller.Identities.Where(static identity => identity.Scheme != AuthenticationScheme.Ip);
        var shown = caller with { Identities = Shorten(logins), Peer = Shorten(caller.Peer) };
        return (shown, SizeOf(shown));
    }

    /// <summary>The memory that must be counted for logins that are kept whole. A session's own size includes usual ones.</summary>
    public static int CountedBytesOf(Identity[] identities) => Math.Max(0, SizeOf(identities) - MaxUncountedBytes);

    private static Identity[] Shorten(IEnumerable<Identity> identities) =>
    [
        .. identities.Take(MaxIdentities)
            .Select(static one => one.Id?.Length > MaxIdentityLength ? one with { Id = one.Id[..MaxIdentityLength] } : one),
    ];

    private static int SizeOf(Caller caller) => SizeOf(caller.Identities) + SizeOf(caller.Peer);

    private static int SizeOf(Identity[] identities)
    {
        int bytes = 0;
        foreach (var identity in identities)
            bytes += BytesPerIdentity + (sizeof(char) * (identity.Id?.Length ?? 0));
        return bytes;
    }
}
