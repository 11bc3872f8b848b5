using Coordination.Engine.Sessions;
using Coordination.Engine.Tree;

namespace Coordination.Engine.Validation;

/// <summary>The ephemerals that a session will have when everything in flight is applied.</summary>
/// <remarks>They are ordered by their parent's path and then by their name, so that an entry does not depend on what is in flight.
/// All other writes wait while the close of a session is validated, and a session can have millions of ephemerals. So the list
/// does not store their paths, and takes the order from the parent where it can.</remarks>
internal sealed class EphemeralList(CoordinationState state, InFlightChanges changes, long sessionId)
{
    // Visiting up to this many children for each ephemeral is faster than sorting the ephemerals.
    private const int MaxChildrenPerEphemeral = 16;

    private static readonly Comparer<byte[]> _byBytes = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));
    private static readonly Comparer<Znode> _byName = Comparer<Znode>.Create(static (a, b) => a.Name.SequenceCompareTo(b.Name));
    private static readonly Comparer<byte[]> _byParent = Comparer<byte[]>.Create(static (a, b) => Compare(a, b));

    private readonly Session? _applied = state.Sessions.GetValueOrDefault(sessionId);
    private readonly byte[][] _inFlight =
    [
        .. changes.Znodes.Where(pending => pending.Value.Exists && pending.Value.EphemeralOwner == sessionId)
            .Select(static pending => pending.Key).Order(_byParent),
    ];

    /// <summary>An upper bound of <see cref="MeasureDeletions"/>.</summary>
    public long MaxDeletionBytes =>
        (_applied?.EphemeralBytes ?? 0) + _inFlight.Sum(static path => (long)WriteLimits.BytesOfDeletion(path.Length));

    /// <summary>Returns the length that the deletions of all ephemerals have in an entry.</summary>
    public long MeasureDeletions() => ListPaths().Sum(static path => (long)WriteLimits.BytesOfDeletion(path.Length));

    /// <summary>Each path is valid until the next one is requested. The caller may delete its znode meanwhile.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ListPaths()
    {
        int next = 0;
        foreach (var applied in ListAppliedPaths())
        {
            for (; next < _inFlight.Length && Compare(_inFlight[next], applied.Span) < 0; next++)
                yield return _inFlight[next];
            yield return applied;
        }
        for (; next < _inFlight.Length; next++)
            yield return _inFlight[next];
    }

    private static int Compare(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        int order = ZnodePath.ParentOf(one).SequenceCompareTo(ZnodePath.ParentOf(other));
        return order != 0 ? order : one.SequenceCompareTo(other);
    }

    private IEnumerable<ReadOnlyMemory<byte>> ListAppliedPaths()
    {
        var groups = (_applied?.Ephemerals ?? OwnedZnodes.None).GroupBy(static node => node.Parent!)
            .Select(static siblings => (ParentPath: siblings.Key.GetPath(), Siblings: siblings));
        foreach (var (parentPath, siblings) in groups.OrderBy(static group => group.ParentPath, _byBytes))
        {
            var parent = siblings.Key;
            byte[] buffer = parent.Parent is null ? parentPath : [.. parentPath, (byte)'/'];
            int nameStart = buffer.Length;
            bool ownsMany = siblings.Count() * MaxChildrenPerEphemeral >= parent.ChildCount;
            foreach (var node in ownsMany ? ListOwnChildren(parent) : siblings.Order(_byName))
            {
                int length = nameStart + node.Name.Length;
                if (buffer.Length < length)
                    Array.Resize(ref buffer, length);
                node.Name.CopyTo(buffer.AsSpan(nameStart));
                if (!changes.IsDeletedByClose(node) && !changes.IsChanged(buffer.AsSpan(0, length)))
                    yield return buffer.AsMemory(0, length);
            }
        }
    }

    private IEnumerable<Znode> ListOwnChildren(Znode parent)
    {
        foreach (var child in parent.Children)
        {
            if (child.EphemeralOwner == sessionId)
                yield return child;
        }
    }
}
