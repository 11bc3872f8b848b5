using Coordination.Engine.ChangeStreams;

namespace Coordination.Server.History;

/// <summary>Applies <see cref="PastAccess"/> to the updates of one replay.</summary>
/// <param name="access">The rule.</param>
/// <param name="scope">The reader and the znodes.</param>
/// <param name="earlier">The ACLs before the first row of the replay.</param>
/// <param name="replay">The source of the updates.</param>
internal sealed class ReplayAccess(PastAccess access, PastScope scope, EarlierAcls earlier, UpdateReplay replay)
{
    /// <summary>The zxid of the first update that is missing from the stream; null for none.</summary>
    public long? FirstGap { get; private set; }

    public long? LastGap { get; private set; }

    /// <summary>Adds what the reader may see of an update to a list, or notes a gap.</summary>
    public async ValueTask AddAsync(
        ZnodeUpdate update, long position, List<ZnodeUpdate> visible, CancellationToken cancellationToken)
    {
        bool? allowedThen = update.Acl is { } acl ? scope.Allows(acl) : null;
        var visibility = await access.DecideAsync(update.Path, update.Zxid, position, allowedThen, cancellationToken);
        // The deletion of an old znode is common, and has no known data that a search could reveal.
        bool isLoss = visibility == PastVisibility.Gap
            || (visibility == PastVisibility.WithoutData && (update.Kind != ZnodeUpdateKind.Deleted || update.Previous.IsKnown));
        // An earlier ACL says nothing if the replay has forgotten whether it was replaced.
        bool needsSearch = allowedThen is null && isLoss && !replay.HasForgottenAcls;
        if (needsSearch && await earlier.AllowedAsync(update.Path, cancellationToken) is { } found)
            visibility = await access.DecideAsync(update.Path, update.Zxid, position, found, cancellationToken);
        if (visibility is PastVisibility.Full or PastVisibility.WithoutData)
            visible.Add(visibility == PastVisibility.Full ? update : WithoutData(update));
        if (visibility != PastVisibility.Gap)
            return;
        FirstGap ??= update.Zxid;
        LastGap = update.Zxid;
    }

    private static ZnodeUpdate WithoutData(ZnodeUpdate update) => update with
    {
        Data = update.Kind == ZnodeUpdateKind.Deleted ? KnownData.None : KnownData.Unknown,
        Previous = update.Kind == ZnodeUpdateKind.Created ? KnownData.None : KnownData.Unknown,
        Stat = null,
    };
}
