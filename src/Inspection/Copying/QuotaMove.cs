using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Copying;

/// <summary>The writes that move the quotas at and below a subtree.</summary>
/// <param name="Creations">The new znodes below <see cref="ServerPaths.Quotas"/>, parents first.</param>
/// <param name="Deletions">The old znodes, children first.</param>
internal sealed record QuotaMove(IReadOnlyList<ZnodeContent> Creations, IReadOnlyList<string> Deletions)
{
    private const string LimitsName = "zookeeper_limits";
    private const string StatsName = "zookeeper_stats";

    public static QuotaMove None { get; } = new([], []);

    private static ReadOnlyMemory<byte> NoUsage => "count=0,bytes=0"u8.ToArray();

    /// <summary>Whether a subtree can have quotas. This works with the root of a connection string, too.</summary>
    public static async Task<bool> IsNeededAsync(ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            string folder = ServerPaths.Quotas + ServerPaths.RootOf(client) + path;
            await ((CoordinationClient)client).GetServerAclAsync(folder, cancellationToken);
            return true;
        }
        catch (CoordinationException exception) when (exception is NoNodeException or AccessDeniedException)
        {
            return exception is AccessDeniedException;
        }
    }

    /// <summary>Plans the writes, or notes why the quotas cannot be moved.</summary>
    /// <param name="move">The move, with clients that have no root, because quotas have absolute paths.</param>
    /// <param name="losses">Receives the cause.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task<QuotaMove> PlanAsync(SubtreeCopy move, CopyLosses losses, CancellationToken cancellationToken)
    {
        try
        {
            return await PlanAsync(move, cancellationToken);
        }
        catch (Exception exception) when (exception is OperationException or AccessDeniedException)
        {
            losses.AddQuota(move.SourcePath, exception is AccessDeniedException denied
                ? $"the ACL of {denied.Path} does not allow copying it" : exception.Message);
            return None;
        }
    }

    private static async Task<QuotaMove> PlanAsync(SubtreeCopy move, CancellationToken cancellationToken)
    {
        string from = ServerPaths.Quotas + move.SourcePath, to = ServerPaths.Quotas + move.TargetPath;
        var old = await ListAsync(move.Source, from, cancellationToken);
        if (!old.Exists(IsLimits))
            return None;
        // The server measures the usage itself.
        var copies = old.ConvertAll(znode => new ZnodeContent(
            Paths.Rebase(znode.Path, from, to), Paths.Name(znode.Path) == StatsName ? NoUsage : znode.Data, znode.Acl));
        // An interrupted move has created them already.
        var existing = await ListAsync(move.Target, to, cancellationToken);
        if (existing.Find(znode => IsLimits(znode) && !copies.Exists(copy => IsSame(copy, znode))) is { } other)
            throw Nested(Paths.Parent(other.Path)!);
        for (string above = Paths.Parent(to)!; above.Length > ServerPaths.Quotas.Length; above = Paths.Parent(above)!)
        {
            if (await move.Target.ExistsAsync(Paths.Child(above, LimitsName), cancellationToken) is not null)
                throw Nested(above);
        }
        var parents = await NewParents.PlanAsync(move.Target, to, copies[0].Acl, cancellationToken);
        var paths = existing.Select(static znode => znode.Path).ToHashSet();
        return new QuotaMove(
            [.. parents.Contents(), .. copies.Where(copy => !paths.Contains(copy.Path))],
            [.. Enumerable.Reverse(old).Select(static znode => znode.Path)]);
    }

    private static bool IsLimits(TreeZnode znode) => Paths.Name(znode.Path) == LimitsName;

    private static bool IsSame(ZnodeContent copy, TreeZnode znode) =>
        copy.Path == znode.Path && copy.Data.Span.SequenceEqual(znode.Data.Span);

    private static OperationException Nested(string folder) => new(
        FailureKind.Conflict, $"{folder[ServerPaths.Quotas.Length..]} has a quota, and ZooKeeper allows only one on a path");

    private static async Task<List<TreeZnode>> ListAsync(
        ICoordinationClient client, string folder, CancellationToken cancellationToken)
    {
        try
        {
            var znodes = await new TreeReader(client) { WithData = true, WithAcl = true }.ReadAsync(folder, cancellationToken)
                .ToListAsync(cancellationToken);
            return znodes.Find(static znode => znode.Stat is null || znode.Acl.Any(DerivedAcl.IsMasked)) is { } hidden
                ? throw new AccessDeniedException("getACL", hidden.Path)
                : znodes;
        }
        catch (NoNodeException)
        {
            return [];
        }
    }
}
