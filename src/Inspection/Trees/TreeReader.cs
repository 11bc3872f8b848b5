using System.Runtime.CompilerServices;
using Coordination.Client;

namespace Coordination.Inspection.Trees;

/// <summary>Reads a znode and everything below it, parents first, siblings in order.</summary>
/// <remarks>A <see cref="TreeWalk"/> lists the znodes. Their Stats show how much data can be read ahead. Znodes that are deleted
/// meanwhile are left out.</remarks>
internal sealed class TreeReader(ICoordinationClient client)
{
    private const int MaxBytesAhead = 16 << 20;

    /// <summary>Whether data is read, too.</summary>
    public bool WithData { get; init; }

    /// <summary>Whether ACLs are read, too.</summary>
    public bool WithAcl { get; init; }

    /// <summary>Whether the <see cref="ZnodeType">types</see> are read, too.</summary>
    public bool WithType { get; init; }

    /// <summary>How many levels below the root are read.</summary>
    public int MaxDepth { get; init; } = int.MaxValue;

    /// <summary>Whether a child of this name is left out, with its descendants.</summary>
    public Predicate<string>? Skips { get; init; }

    /// <summary>Reads the tree.</summary>
    /// <exception cref="NoNodeException">The root does not exist.</exception>
    /// <exception cref="AccessDeniedException">The root may not be read.</exception>
    public async IAsyncEnumerable<TreeZnode> ReadAsync(
        string root, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var listed = new TreeWalk(client, MaxDepth, Skips, cancellationToken).ReadAsync(root);
        // The depth of the last znode that has become unreadable since its listing, while its descendants follow.
        int lostDepth = int.MaxValue;
        await foreach (var (depth, znode) in ReadContentsAsync(listed, cancellationToken))
        {
            if (depth > lostDepth)
                continue;
            lostDepth = znode?.Stat is null ? depth : int.MaxValue;
            if (znode is not null)
                yield return znode;
        }
    }

    private async IAsyncEnumerable<(int Depth, TreeZnode? Znode)> ReadContentsAsync(
        IAsyncEnumerable<TreeZnode> tree, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var reads = new Queue<(TreeZnode Listed, Task<TreeZnode?> Read)>();
        long bytes = 0;
        await foreach (var znode in tree)
        {
            if (!(WithData || WithAcl || WithType))
            {
                yield return (znode.Depth, znode);
                continue;
            }
            bytes += BytesOf(znode);
            while (reads.Count == TreeWalk.MaxInFlight || (reads.Count > 0 && bytes > MaxBytesAhead))
            {
                var (listed, read) = reads.Dequeue();
                bytes -= BytesOf(listed);
                yield return (listed.Depth, await read);
            }
            reads.Enqueue((znode, TryReadContentAsync(znode, cancellationToken)));
        }
        while (reads.TryDequeue(out var next))
            yield return (next.Listed.Depth, await next.Read);
    }

    private long BytesOf(TreeZnode znode) => (sizeof(char) * znode.Path.Length) + (WithData ? znode.Stat?.DataLength ?? 0 : 0);

    private async Task<TreeZnode?> TryReadContentAsync(TreeZnode listed, CancellationToken cancellationToken)
    {
        try
        {
            return listed.Stat is null ? listed : await ReadContentAsync(listed, cancellationToken);
        }
        catch (NoNodeException) when (listed.Depth > 0)
        {
            return null;
        }
        catch (AccessDeniedException) when (listed.Depth > 0)
        {
            return listed with { Stat = null };
        }
    }

    private async Task<TreeZnode> ReadContentAsync(TreeZnode znode, CancellationToken cancellationToken)
    {
        var readingAcl = WithAcl ? client.GetAclAsync(znode.Path, cancellationToken).AsTask() : null;
        var readingType = WithType ? ZnodeType.ReadAsync(client, znode.Path, cancellationToken) : null;
        var listed = znode.Stat!.Value;
        if (WithData)
        {
            // The znode may have changed between the reads. Each part of its Stat belongs to the read that it describes.
            var read = await client.GetDataAsync(znode.Path, cancellationToken);
            var stat = read.Stat.Czxid == listed.Czxid
                ? read.Stat with { Cversion = listed.Cversion, NumChildren = listed.NumChildren, Pzxid = listed.Pzxid }
                : read.Stat;
            znode = znode with { Stat = stat, Data = read.Data };
        }
        if (readingAcl is not null)
        {
            var acl = await readingAcl;
            znode = znode with { Stat = znode.Stat.Value with { Aversion = acl.Stat.Aversion }, Acl = acl.Entries };
        }
        return readingType is null ? znode : znode with { Type = await readingType };
    }
}
