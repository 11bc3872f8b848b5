using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Quotas;

/// <summary>The quotas of the applied state, with their usage.</summary>
/// <remarks>
/// <para>Every applied entry updates the usage. Only a new quota, and the loading of a checkpoint, need a walk of the
/// tree.</para>
/// <para>Quotas may be nested: a write counts for the quotas of all its ancestors. Guarded by the replica's lock.</para>
/// </remarks>
internal sealed class QuotaTable
{
    private readonly Dictionary<byte[], Quota> _quotas = new(ByteSequenceComparer.Instance);
    private readonly Dictionary<byte[], Quota>.AlternateLookup<ReadOnlySpan<byte>> _byPath;
    private readonly PathLengths _lengths = new();
    private readonly ZnodeTree _tree;
    private readonly List<NewQuota> _new = [];
    private readonly List<QuotaUsage> _expected = [];

    public QuotaTable(ZnodeTree tree)
    {
        _tree = tree;
        _byPath = _quotas.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    public int Count => _quotas.Count;

    /// <summary>Whether the entry that is being applied has set a quota whose usage is not shown yet.</summary>
    public bool HasNew => _new.Count > 0;

    /// <summary>The quota of exactly this path.</summary>
    public Quota? Find(ReadOnlySpan<byte> path) =>
        _lengths.MayContain(path) && _byPath.TryGetValue(path, out var quota) ? quota : null;

    /// <summary>Whether a change of a znode can change a quota or its usage.</summary>
    public bool AreAffectedBy(ReadOnlySpan<byte> path) => _quotas.Count > 0 || QuotaPath.IsBelowRoot(path);

    /// <summary>Finds the quotas in a loaded tree.</summary>
    public void Load()
    {
        if (_tree.Find(QuotaPath.Root) is not { } root)
            return;
        for (var walk = new ZnodeWalk(root); walk.MoveNext();)
        {
            if (QuotaPath.LimitsName.EndsWith(walk.Current.Name)
                && QuotaPath.TryFromLimits(walk.Current.GetPath(), out var limited))
            {
                Set(limited, walk.Current);
            }
        }
        ShowNew();
    }

    /// <summary>Measures the usage of new quotas. Does not change the state, so others may read it concurrently.</summary>
    public void MeasureNew()
    {
        for (int i = 0; i < _new.Count; i++)
        {
            if (_new[i].Usage is null)
                _new[i] = _new[i] with { Usage = ExpectedAt(_new[i].Path) ?? Measure(_tree, _new[i].Path) };
        }
    }

    /// <summary>Adds a usage that validation has measured for the entry that is being applied.</summary>
    public void Expect(in QuotaUsage usage) => _expected.Add(usage);

    public void ClearExpected() => _expected.Clear();

    /// <summary>Shows the usage of new quotas, and measures it if <see cref="MeasureNew"/> did not.</summary>
    public void ShowNew()
    {
        MeasureNew();
        foreach (var (path, quota, usage) in _new)
        {
            // The same entry may have deleted the quota again.
            if (Find(path) != quota)
                continue;
            quota.SetUsage(_tree, usage!.Value.Count, usage.Value.Bytes);
            if (quota.Stats is null && _tree.Find([.. QuotaPath.Root, .. path, .. QuotaPath.StatsName]) is { } stats)
                quota.ShowIn(_tree, stats);
        }
        _new.Clear();
    }

    public void Created(ReadOnlySpan<byte> path, Znode node)
    {
        AddUsage(path, 1, node.Data.Length);
        if (QuotaPath.TryFromLimits(path, out var limited))
            Set(limited, node);
        else if (QuotaPath.TryFromStats(path, out limited))
            Find(limited)?.ShowIn(_tree, node);
    }

    public void DataSet(ReadOnlySpan<byte> path, Znode node, int lengthBefore)
    {
        if (QuotaPath.TryFromLimits(path, out var limited))
            Set(limited, node);
        else if (QuotaPath.TryFromStats(path, out limited))
            Find(limited)?.ShowIn(_tree, node);
        else if (node.Data.Length != lengthBefore)
            AddUsage(path, 0, node.Data.Length - lengthBefore);
    }

    public void Deleted(ReadOnlySpan<byte> path, Znode node)
    {
        AddUsage(path, -1, -node.Data.Length);
        if (QuotaPath.TryFromLimits(path, out var limited))
        {
            Find(limited)?.RestoreStats(_tree);
            if (_byPath.Remove(limited))
                _lengths.Remove(limited);
        }
        else if (QuotaPath.TryFromStats(path, out limited))
        {
            Find(limited)?.StatsDeleted();
        }
    }

    /// <summary>Counts a znode and its descendants, and adds up the length of their data.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="path">The top znode.</param>
    /// <param name="isExcluded">Which ephemerals to leave out; null for none.</param>
    public static (long Count, long Bytes) Measure(ZnodeTree tree, ReadOnlySpan<byte> path, Func<Znode, bool>? isExcluded = null)
    {
        long count = 0, bytes = 0;
        if (tree.Find(path) is { } top)
        {
            for (var walk = new ZnodeWalk(top); walk.MoveNext();)
            {
                if (isExcluded is not null && walk.Current.Owner != 0 && isExcluded(walk.Current))
                    continue;
                count++;
                bytes += walk.Current.Data.Length;
            }
        }
        return (count, bytes);
    }

    private (long Count, long Bytes)? ExpectedAt(byte[] path)
    {
        foreach (var usage in _expected)
        {
            if (usage.Path.AsSpan().SequenceEqual(path))
                return (usage.Count, usage.Bytes);
        }
        return null;
    }

    private void Set(ReadOnlySpan<byte> limited, Znode node)
    {
        var limits = QuotaLimits.Parse(node.Data);
        if (Find(limited) is { } quota)
        {
            quota.Limits = limits;
            return;
        }
        _byPath[limited] = quota = new Quota(limits);
        _lengths.Add(limited);
        _new.Add(new NewQuota(limited.ToArray(), quota, null));
    }

    private void AddUsage(ReadOnlySpan<byte> path, long count, long bytes)
    {
        for (; path.Length > 1; path = ZnodePath.ParentOf(path))
            Find(path)?.AddUsage(_tree, count, bytes);
    }

    private readonly record struct NewQuota(byte[] Path, Quota Quota, (long Count, long Bytes)? Usage);
}

/// <summary>The usage that a quota will have when an entry that sets it is applied.</summary>
internal readonly record struct QuotaUsage(long Zxid, byte[] Path, long Count, long Bytes);

/// <summary>A quota and its usage, which it shows in a znode if that exists.</summary>
internal sealed class Quota(QuotaLimits limits)
{
    private byte[]? _writtenStats;

    public QuotaLimits Limits { get; set; } = limits;

    /// <summary>The number of znodes, including the one at the quota's path.</summary>
    public long Count { get; private set; }

    /// <summary>The total length of their data.</summary>
    public long Bytes { get; private set; }

    /// <summary>The znode that shows the usage, <c>zookeeper_stats</c>; null if it does not exist.</summary>
    public Znode? Stats { get; private set; }

    public void AddUsage(ZnodeTree tree, long count, long bytes) => SetUsage(tree, Count + count, Bytes + bytes);

    public void SetUsage(ZnodeTree tree, long count, long bytes)
    {
        Count = count;
        Bytes = bytes;
        Show(tree);
    }

    /// <summary>Shows the usage in a znode from now on, instead of what a client wrote there.</summary>
    public void ShowIn(ZnodeTree tree, Znode stats)
    {
        Stats = stats;
        _writtenStats = stats.HasData ? stats.Data.ToArray() : null;
        Show(tree);
    }

    public void StatsDeleted() => Stats = null;

    /// <summary>Shows again what a client wrote, because the quota is deleted. A silo that loads the state later shows the
    /// same.</summary>
    public void RestoreStats(ZnodeTree tree)
    {
        if (Stats is not null)
            tree.ShowData(Stats, _writtenStats, _writtenStats is not null);
    }

    // As in ZooKeeper, this neither changes the version nor fires a watch.
    private void Show(ZnodeTree tree)
    {
        if (Stats is null)
            return;
        Span<byte> text = stackalloc byte[64];
        System.Text.Unicode.Utf8.TryWrite(text, $"count={Count},bytes={Bytes}", out int length);
        tree.ShowData(Stats, text[..length], hasData: true);
    }
}
