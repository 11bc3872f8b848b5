using System.Globalization;
using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;
using Coordination.Protocol;

namespace Coordination.Inspection.Copying;

/// <summary>Reads what can be copied of a tree, and notes the rest.</summary>
internal sealed class CopiedTree(ICoordinationClient client)
{
    /// <summary>Whether an ACL with hidden hashes is an error rather than noted.</summary>
    public bool NeedsHashes { get; init; }

    /// <summary>Whether data and ACLs are read, too.</summary>
    public bool WithContent { get; init; } = true;

    /// <summary>Receives the loss if the server does not report types; null if the types are not needed.</summary>
    public CopyLosses? Losses { get; init; }

    /// <summary>Receives the path and the Stat of each znode, before that znode is returned.</summary>
    public Action<string, Stat>? OnRead { get; init; }

    public long Count { get; private set; }

    public SkippedZnodes Ephemerals { get; } = new();

    public SkippedZnodes Unreadable { get; } = new();

    /// <summary>The first znode whose ACL has hidden hashes; null if there is none.</summary>
    public string? FirstMasked { get; private set; }

    /// <summary>Whether znodes or hashes are missing because the client may not read them.</summary>
    public bool IsIncomplete => Unreadable.Count > 0 || FirstMasked is not null;

    /// <summary>A sentence about the ephemeral znodes; null if there are none.</summary>
    public string? EphemeralsNote => Ephemerals.Count == 0 ? null : string.Create(
        CultureInfo.InvariantCulture, $"Ephemeral znodes are left out: {Ephemerals.Count:N0}, such as {Ephemerals.First}.");

    /// <summary>Identifies the data, the ACL and the counter that a znode has at a time.</summary>
    public static string VersionOf(string path, Stat stat) =>
        string.Create(CultureInfo.InvariantCulture, $"{path}\n{stat.Mzxid}.{stat.Aversion}.{SequenceCounters.Of(stat)}");

    public static string DescribeMasked(string path) =>
        $"the server hides password hashes in ACLs, such as that of {path}, which cannot be written again; "
        + "log in with an identity that has the permission admin";

    /// <summary>Reads the tree.</summary>
    /// <exception cref="OperationException">The root is ephemeral, or needed hashes are hidden.</exception>
    public async IAsyncEnumerable<ZnodeContent> ReadAsync(string root, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        bool withType = Losses is not null && await ZnodeType.ReadAsync(client, root, cancellationToken) is not null;
        var reader = new TreeReader(client) { WithData = WithContent, WithAcl = WithContent, WithType = withType };
        await foreach (var znode in reader.ReadAsync(root, cancellationToken))
        {
            if (ServerPaths.Contains(client, znode.Path) || !IsCopied(znode))
                continue;
            var stat = znode.Stat!.Value;
            if (FirstMasked is null && znode.Acl.Any(DerivedAcl.IsMasked))
            {
                FirstMasked = NeedsHashes
                    ? throw new OperationException(FailureKind.AccessDenied, DescribeMasked(znode.Path)) : znode.Path;
            }
            if (znode.Type is null)
                Losses?.AddUnknownTypes();
            Count++;
            OnRead?.Invoke(znode.Path, stat);
            yield return new ZnodeContent(znode.Path, znode.Data, znode.Acl, stat.NumChildren > 0)
            {
                Counter = SequenceCounters.Of(stat),
                Options = znode.Type ?? CreateOptions.Persistent,
                HasKnownType = znode.Type is not null,
                IsCopy = true,
            };
        }
    }

    private bool IsCopied(TreeZnode znode)
    {
        if (znode.Stat is not { } stat)
        {
            Unreadable.Add(znode.Path);
            return false;
        }
        // The type is read separately, so it can be that of an ephemeral znode that had the path just before.
        if (stat.EphemeralOwner == 0 && znode.Type?.Mode != CreateMode.Ephemeral)
            return true;
        if (znode.Depth == 0)
            throw new OperationException(FailureKind.Conflict, $"{znode.Path} is ephemeral and cannot be copied");
        Ephemerals.Add(znode.Path);
        return false;
    }
}
