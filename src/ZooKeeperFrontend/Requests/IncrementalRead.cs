using Coordination.Engine;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>A read that may touch many znodes, so that the replica's lock is released between its parts.</summary>
internal abstract class IncrementalRead
{
    /// <summary>The memory that the read needs until its response is written.</summary>
    public virtual long Bytes => 0;

    /// <summary>Reads the next part. The caller holds the replica's lock, and no entry is applied in part.</summary>
    /// <returns>Whether all parts are read.</returns>
    /// <exception cref="MalformedRecordException">The response would be too long.</exception>
    public abstract bool TryComplete(CoordinationState state, ReadOnlySpan<Identity> identities);

    /// <summary>Writes the response under the same lock as the last part.</summary>
    /// <returns>The part of the response that is to be written without the lock; null for none.</returns>
    /// <exception cref="MalformedRecordException">The response would be too long; nothing was written.</exception>
    public abstract DeferredResponse? Respond(JuteBuffer buffer, CoordinationState state, ReadOnlySpan<Identity> identities);
}

/// <summary>A getAllChildrenNumber.</summary>
internal sealed class DescendantCountRead(int xid, Znode node) : IncrementalRead
{
    private const int MaxZnodesPerLock = 2048;

    private readonly DescendantCount _count = new(node);

    /// <summary>Whether the descendants of a znode are counted without releasing the replica's lock, which the caller holds.
    /// </summary>
    public static bool IsShort(Znode node) =>
        node.ChildCount < MaxZnodesPerLock && new DescendantCount(node).Advance(MaxZnodesPerLock);

    /// <inheritdoc/>
    public override bool TryComplete(CoordinationState state, ReadOnlySpan<Identity> identities) =>
        _count.Advance(MaxZnodesPerLock);

    /// <inheritdoc/>
    public override DeferredResponse? Respond(
        JuteBuffer buffer, CoordinationState state, ReadOnlySpan<Identity> identities)
    {
        ResponseFrame.WriteInt(buffer, xid, state.LastZxid, _count.Count);
        return null;
    }
}
