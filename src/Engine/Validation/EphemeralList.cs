using Coordination.Engine.Sessions;
using Coordination.Engine.Tree;

namespace Coordination.Engine.Validation;

/// <summary>The ephemerals that a session will have when everything in flight is applied.</summary>
/// <remarks>All other writes wait while the close of a session is validated, and a session can have millions of ephemerals. So the
/// list neither stores their paths nor sorts them.</remarks>
internal sealed class EphemeralList(CoordinationState state, InFlightChanges changes, long sessionId)
{
    // A session that owns at least this share of a parent's children deletes them in their order, which saves a search for each.
    private const int MaxChildrenPerEphemeral = 16;

    private readonly Session? _applied = state.Sessions.GetValueOrDefault(sessionId);
    private readonly byte[][] _inFlight =
    [
        .. changes.Znodes.Where(pending => pending.Value.Exists && pending.Value.EphemeralOwner == sessionId)
            .Select(static pending => pending.Key),
    ];

    /// <summary>An upper bound of <see cref="MeasureDeletions"/>.</summary>
    public long MaxDeletionBytes =>
        (_applied?.EphemeralBytes ?? 0) + _inFlight.Sum(static path => (long)WriteLimits.BytesOfDeletion(path.Length));

    /// <summary>Returns the length that the deletions of all ephemerals have in an entry.</summary>
    public long MeasureDeletions() => ListPaths().Sum(static path => (long)WriteLimits.BytesOfDeletion(path.Length));

    /// <summary>Each path is valid until the next one is requested. The caller may delete its znode meanwhile.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ListPaths()
    {
        foreach (var siblings in (_applied?.Ephemerals ?? OwnedZnodes.None).GroupBy(static node => node.Parent!))
        {
            var parent = siblings.Key;
            byte[] buffer = parent.Parent is null ? parent.GetPath() : [.. parent.GetPath(), (byte)'/'];
            int nameStart = buffer.Length;
            bool ownsMany = siblings.Count() * MaxChildrenPerEphemeral >= parent.ChildCount;
            foreach (var node in ownsMany ? ListOwnChildren(parent) : siblings)
            {
                int length = nameStart + node.Name.Length;
                if (buffer.Length < length)
                    Array.Resize(ref buffer, length);
                node.Name.CopyTo(buffer.AsSpan(nameStart));
                if (!changes.IsDeletedByClose(node) && !changes.IsChanged(buffer.AsSpan(0, length)))
                    yield return buffer.AsMemory(0, length);
            }
        }
        foreach (byte[] path in _inFlight)
            yield return path;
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
