using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Protocol;

namespace Coordination.Inspection.Trees;

/// <summary>Reads a znode and everything below it, parents first, siblings in order.</summary>
/// <remarks>It reads siblings ahead and keeps only the names of the znodes between the root and the current one in memory.
/// Znodes that are deleted meanwhile are left out.</remarks>
internal sealed class TreeReader(ICoordinationClient client)
{
    private const int MaxBytesAhead = 16 << 20;
    private const int FirstReads = 8;

    // Large data limits how many siblings are read ahead. It starts low because the sizes are not known yet.
    private int _completed;
    private int _largest = 1;

    /// <summary>Whether data is read, too.</summary>
    public bool WithData { get; init; }

    /// <summary>Whether ACLs are read, too.</summary>
    public bool WithAcl { get; init; }

    /// <summary>How many levels below the root are read.</summary>
    public int MaxDepth { get; init; } = int.MaxValue;

    private int ReadsAhead => WithData
        ? Math.Clamp(MaxBytesAhead / _largest, 1, Math.Min(FirstReads + _completed, ReadAhead.MaxInFlight))
        : ReadAhead.MaxInFlight;

    /// <summary>Reads the tree.</summary>
    /// <exception cref="NoNodeException">The root does not exist.</exception>
    /// <exception cref="AccessDeniedException">The root may not be read.</exception>
    public async IAsyncEnumerable<TreeZnode> ReadAsync(
        string root, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var read = await ReadZnodeAsync(root, cancellationToken);
        yield return new TreeZnode(root, root, 0, true, read.Stat, read.Data, read.Acl);
        var levels = new Stack<Level>();
        if (MaxDepth > 0 && read.Children.Length > 0)
            levels.Push(new Level(this, root, read.Children, cancellationToken));
        while (levels.TryPeek(out var level))
        {
            if (!level.TryTake(out string name, out var reading))
            {
                levels.Pop();
                continue;
            }
            string path = Paths.Child(level.Parent, name);
            if (await reading is not { } child)
                continue;
            _completed = Math.Min(_completed + 1, ReadAhead.MaxInFlight);
            _largest = Math.Max(_largest, child.Data.Length);
            yield return new TreeZnode(path, name, levels.Count, level.IsAtEnd, child.Stat, child.Data, child.Acl);
            if (levels.Count < MaxDepth && child.Children.Length > 0)
                levels.Push(new Level(this, path, child.Children, cancellationToken));
        }
    }

    private async Task<ZnodeRead> ReadZnodeAsync(string path, CancellationToken cancellationToken)
    {
        var readingAcl = WithAcl ? client.GetAclAsync(path, cancellationToken).AsTask() : null;
        ReadOnlyMemory<byte> data = default;
        Stat? stat = null;
        if (WithData)
        {
            var znode = await client.GetDataAsync(path, cancellationToken);
            data = znode.Data;
            stat = znode.Stat;
        }
        string[] names = [];
        if (stat is not { NumChildren: 0 })
        {
            var children = await client.GetChildrenAsync(path, cancellationToken);
            names = [.. children.Names];
            Array.Sort(names, StringComparer.Ordinal);
            // With data, the Stat is the one that belongs to it.
            stat ??= children.Stat;
        }
        if (readingAcl is null)
            return new ZnodeRead(stat, data, names, []);
        var acl = await readingAcl;
        // The ACL may have changed between the reads.
        return new ZnodeRead(stat.Value with { Aversion = acl.Stat.Aversion }, data, names, acl.Entries);
    }

    private async Task<ZnodeRead?> TryReadZnodeAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadZnodeAsync(path, cancellationToken);
        }
        catch (NoNodeException)
        {
            return null;
        }
        catch (AccessDeniedException)
        {
            return new ZnodeRead(null, default, [], []);
        }
    }

    private sealed record ZnodeRead(Stat? Stat, ReadOnlyMemory<byte> Data, string[] Children, IReadOnlyList<Acl> Acl);

    /// <summary>The siblings that are yet to be returned, the first of which are being read.</summary>
    private sealed class Level(TreeReader reader, string parent, string[] names, CancellationToken cancellationToken)
    {
        private readonly Queue<Task<ZnodeRead?>> _reads = new();
        private int _taken;

        public string Parent => parent;

        public bool IsAtEnd => _taken == names.Length;

        public bool TryTake(out string name, out Task<ZnodeRead?> read)
        {
            while (_taken + _reads.Count < names.Length && _reads.Count < reader.ReadsAhead)
            {
                string next = Paths.Child(parent, names[_taken + _reads.Count]);
                _reads.Enqueue(reader.TryReadZnodeAsync(next, cancellationToken));
            }
            name = IsAtEnd ? "" : names[_taken++];
            return _reads.TryDequeue(out read!);
        }
    }
}
