using Coordination.Client;
using Coordination.Inspection.Trees;
using Coordination.Protocol;

namespace Coordination.Inspection.Copying;

/// <summary>Plans the copy or the move of a subtree, maybe to other servers.</summary>
internal sealed record SubtreeCopy(ICoordinationClient Source, string SourcePath, ICoordinationClient Target, string TargetPath)
{
    public CopyLosses Losses { get; } = new();

    /// <summary>Checks what needs no server. The paths include the roots of the connection strings.</summary>
    /// <exception cref="OperationException">A path belongs to the server.</exception>
    public static void CheckPaths(string source, string target)
    {
        if (ServerPaths.Contains(source) || ServerPaths.Contains(target))
            throw new OperationException(FailureKind.Invalid, $"{ServerPaths.Root} belongs to the server");
    }

    /// <summary>Whether one of two subtrees contains the other, if they are on the same servers.</summary>
    public static bool Overlap(string source, string target) =>
        Paths.IsAtOrBelow(source, target) || Paths.IsAtOrBelow(target, source);

    public static OperationException OverlapFailure(string source, string target) =>
        new(FailureKind.Invalid, $"{source} and {target} contain each other");

    /// <param name="onRead">Receives the path and the Stat of each znode of the source.</param>
    public CopiedTree CreateReader(Action<string, Stat>? onRead = null) =>
        new(Source) { NeedsHashes = true, Losses = Losses, OnRead = onRead };

    /// <summary>Reads the znodes of the copy, parents first.</summary>
    public IAsyncEnumerable<ZnodeContent> ReadAsync(CopiedTree tree, CancellationToken cancellationToken) =>
        tree.ReadAsync(SourcePath, cancellationToken)
            .Select(znode => znode with { Path = Paths.Rebase(znode.Path, SourcePath, TargetPath) });

    public async Task<bool> HasTargetAsync(CancellationToken cancellationToken) =>
        await Target.ExistsAsync(TargetPath, cancellationToken) is not null;

    /// <summary>Checks that all znodes of the source can be moved, and notes if their types are unknown.</summary>
    /// <param name="listing">The source, as <see cref="TreeReader"/> lists it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="OperationException">The source is the root, or has an ephemeral znode.</exception>
    /// <exception cref="AccessDeniedException">A part of the source cannot be listed.</exception>
    public async Task CheckMoveAsync(IAsyncEnumerable<TreeZnode> listing, CancellationToken cancellationToken)
    {
        if (SourcePath == "/")
            throw new OperationException(FailureKind.Invalid, "the root cannot be moved");
        await foreach (var znode in listing)
        {
            if (znode.Stat is not { } stat)
                throw new AccessDeniedException("getChildren", znode.Path);
            if (stat.EphemeralOwner != 0)
                throw new OperationException(FailureKind.Conflict, $"{znode.Path} is ephemeral and cannot be moved");
        }
        if (await ZnodeType.ReadAsync(Source, SourcePath, cancellationToken) is null)
            Losses.AddUnknownTypes();
    }
}
