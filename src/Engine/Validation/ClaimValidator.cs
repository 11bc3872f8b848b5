using Coordination.Engine.Requests;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>Validates a create of the mode <see cref="CreateOperation.ClaimMode"/>: it names an ephemeral znode after the first
/// element of a queue that has no such claim yet.</summary>
/// <remarks>Consumers that choose an element themselves all choose the same one, so only the writer of the log can give each
/// another one without breaking the order. The entry is that of an ordinary create, and silos that do not know the mode reject it
/// with BADARGUMENTS. So it needs no format level, even if a follower forwards it to an older leader.</remarks>
internal sealed class ClaimValidator(ValidationContext context, CreateValidator creates)
{
    // Bounds the time for which one request delays all other writes.
    private const int MaxSkipped = 4096;

    private readonly InFlightChanges _changes = context.Changes;

    public ErrorCode Claim(CreateOperation claim, Caller caller)
    {
        if (Read(claim) is not { } query)
            return ErrorCode.BadArguments;
        if (!_changes.TryGetZnode(query.Queue, out var queue) || !_changes.TryGetZnode(query.Claims, out var claims))
            return ErrorCode.NoNode;
        if (!context.Allows(queue.Acls, Permissions.Read, caller) || !context.Allows(claims.Acls, Permissions.Create, caller))
            return ErrorCode.NoAuth;
        if (!TryFindApplied(query, out byte[]? name))
            return ErrorCode.LimitExceeded;
        if (queue.Zxid != 0 || claims.Zxid != 0)
            name = FindInFlight(query, name);
        return name is null ? ErrorCode.NodeExists : creates.Create(
            new CreateOperation(ChildOf(query.Claims, name), query.Data, claim.Acls, (int)CreateMode.Ephemeral, true), caller);
    }

    private static Query? Read(CreateOperation claim)
    {
        if (claim.IsContainer || claim.TimeToLive is not null || !ZnodePath.IsValid(claim.Path))
            return null;
        try
        {
            var reader = new JuteReader(claim.Data.Span);
            ReadOnlySpan<byte> ancestor = ZnodePath.IsRoot(claim.Path) ? [] : claim.Path;
            int levels = reader.ReadInt();
            for (; levels > 0 && !ZnodePath.IsRoot(ancestor); levels--)
                ancestor = ancestor[..ancestor.LastIndexOf((byte)'/')];
            byte[] queue = [.. ancestor, .. reader.ReadUtf8()];
            return levels != 0 || !ZnodePath.IsValid(queue) ? null
                : new Query(
                    queue, claim.Path, reader.ReadUtf8().ToArray(), reader.ReadUtf8().ToArray(), reader.ReadBufferAsArray());
        }
        catch (MalformedRecordException)
        {
            return null;
        }
    }

    private static byte[] ChildOf(byte[] parent, ReadOnlySpan<byte> name) =>
        ZnodePath.IsRoot(parent) ? [(byte)'/', .. name] : [.. parent, (byte)'/', .. name];

    private static bool TryGetName(byte[] path, byte[] parent, out ReadOnlySpan<byte> name)
    {
        int start = ZnodePath.IsRoot(parent) ? 1 : parent.Length + 1;
        bool isBelow = path.Length > start && path[start - 1] == '/' && path.AsSpan().StartsWith(parent);
        name = isBelow ? path.AsSpan(start) : [];
        return isBelow && !name.Contains((byte)'/');
    }

    // Both lists are sorted, so a claimed element costs one comparison.
    private bool TryFindApplied(Query query, out byte[]? name)
    {
        name = null;
        var tree = context.State.Tree;
        var elements = (tree.Find(query.Queue)?.Children ?? ZnodeChildren.None).After(query.After);
        var claims = (tree.Find(query.Claims)?.Children ?? ZnodeChildren.None).After(query.After);
        bool hasElement = elements.MoveNext(), hasClaim = claims.MoveNext();
        for (int skipped = 0; hasElement && elements.Current.Name.SequenceCompareTo(query.Before) < 0; skipped++)
        {
            if (skipped == MaxSkipped)
                return false;
            int order = hasClaim ? claims.Current.Name.SequenceCompareTo(elements.Current.Name) : 1;
            if ((order > 0 || (order == 0 && _changes.IsDeletedByClose(claims.Current))) && IsFree(query, elements.Current.Name))
            {
                name = elements.Current.Name.ToArray();
                break;
            }
            if (order >= 0)
                hasElement = elements.MoveNext();
            if (order <= 0)
                hasClaim = claims.MoveNext();
        }
        return true;
    }

    // Another silo can have applied and acknowledged a put or a release that is still in flight here. Its client has had the event
    // of that change, and would wait forever if the element were missed.
    private byte[]? FindInFlight(Query query, byte[]? first)
    {
        foreach (var (path, znode) in _changes.Znodes)
        {
            if (TryGetName(path, znode.Exists ? query.Queue : query.Claims, out var name) && name.SequenceCompareTo(query.After) > 0
                && name.SequenceCompareTo(first ?? query.Before) < 0 && IsFree(query, name))
            {
                first = name.ToArray();
            }
        }
        return first;
    }

    private bool IsFree(Query query, ReadOnlySpan<byte> name) => name.Length <= CreateOperation.MaxClaimedName
        && _changes.TryGetZnode(ChildOf(query.Queue, name), out _) && !_changes.TryGetZnode(ChildOf(query.Claims, name), out _);

    private sealed record Query(byte[] Queue, byte[] Claims, byte[] After, byte[] Before, byte[]? Data);
}
