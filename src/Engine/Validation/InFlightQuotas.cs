using Coordination.Engine.Quotas;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>A quota and its usage as they will be when everything in flight is applied.</summary>
internal readonly record struct PendingQuota(bool Exists, QuotaLimits Limits, long Count, long Bytes, long Zxid);

/// <summary>The quotas and their usage as they will be when every validated entry is applied.</summary>
/// <remarks>Contains only what differs from the applied state. Without quotas, a write costs two comparisons.</remarks>
internal sealed class InFlightQuotas
{
    private readonly CoordinationState _state;
    private readonly InFlightChanges _changes;
    private readonly Dictionary<byte[], PendingQuota> _quotas = new(ByteSequenceComparer.Instance);
    private readonly Dictionary<byte[], PendingQuota>.AlternateLookup<ReadOnlySpan<byte>> _byPath;
    private readonly PathLengths _lengths = new();
    private readonly List<(byte[] Path, PendingQuota? Before)> _undo = [];
    private readonly QuotaSettings _settings;
    private readonly List<byte[]> _measured = [];
    private readonly Queue<QuotaUsage> _usages = new();
    private bool _isInTransaction;

    public InFlightQuotas(CoordinationState state, InFlightChanges changes, QuotaSettings settings)
    {
        _settings = settings;
        _state = state;
        _changes = changes;
        _byPath = _quotas.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>Whether a change of a znode can change a quota or its usage.</summary>
    public bool AreAffectedBy(ReadOnlySpan<byte> path) =>
        _settings.AreEnforced && (_quotas.Count > 0 || _state.Quotas.AreAffectedBy(path));

    /// <summary>Whether the quotas of a znode and of all its ancestors allow a change.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="count">By how much the number of znodes changes.</param>
    /// <param name="bytes">By how much the length of the data changes.</param>
    /// <remarks>As in ZooKeeper, a change that reduces the usage is rejected if the usage still exceeds the limit.</remarks>
    public bool Allow(ReadOnlySpan<byte> path, long count, long bytes)
    {
        for (; path.Length > 1; path = ZnodePath.ParentOf(path))
        {
            if (!TryGet(path, out var quota))
                continue;
            if ((count != 0 && !IsWithin(path, quota.Limits.CountLimit, quota.Count + count))
                || (bytes != 0 && !IsWithin(path, quota.Limits.BytesLimit, quota.Bytes + bytes)))
            {
                return false;
            }
        }
        return true;
    }

    public void Create(ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, long zxid)
    {
        Add(path, 1, data.Length, zxid);
        if (QuotaPath.TryFromLimits(path, out var limited))
            SetLimits(limited, data, zxid);
    }

    public void SetData(ReadOnlySpan<byte> path, int lengthBefore, ReadOnlySpan<byte> data, long zxid)
    {
        Add(path, 0, data.Length - lengthBefore, zxid);
        if (QuotaPath.TryFromLimits(path, out var limited))
            SetLimits(limited, data, zxid);
    }

    public void Delete(ReadOnlySpan<byte> path, int length, long zxid)
    {
        Add(path, -1, -length, zxid);
        if (QuotaPath.TryFromLimits(path, out var limited) && TryGet(limited, out _))
            Set(limited, default(PendingQuota) with { Zxid = zxid });
    }

    /// <inheritdoc cref="InFlightChanges.BeginTransaction"/>
    public void BeginTransaction() => _isInTransaction = true;

    public void Commit()
    {
        _isInTransaction = false;
        _undo.Clear();
    }

    public void Rollback()
    {
        for (int i = _undo.Count - 1; i >= 0; i--)
        {
            if (_undo[i].Before is { } before)
                _quotas[_undo[i].Path] = before;
            else
                Remove(_undo[i].Path);
        }
        Commit();
    }

    /// <summary>Stores the usages that were measured for an entry that sets quotas, so that its application need not walk the
    /// tree again.</summary>
    public void KeepMeasured(long zxid)
    {
        foreach (byte[] path in _measured)
        {
            if (TryGet(path, out var quota))
                _usages.Enqueue(new QuotaUsage(zxid, path, quota.Count, quota.Bytes));
        }
        _measured.Clear();
    }

    /// <summary>Discards the usages that were measured for an invalid request.</summary>
    public void DiscardMeasured() => _measured.Clear();

    /// <summary>The usages, after an entry, of the quotas that it sets.</summary>
    public IEnumerable<QuotaUsage> MeasuredBy(long zxid) => _usages.Where(usage => usage.Zxid == zxid);

    /// <inheritdoc cref="InFlightChanges.Applied"/>
    public void Applied(long zxid)
    {
        while (_usages.TryPeek(out var oldest) && oldest.Zxid <= zxid)
            _usages.Dequeue();
        foreach (var (path, quota) in _quotas)
        {
            if (quota.Zxid <= zxid)
                Remove(path);
        }
    }

    public void Clear()
    {
        Commit();
        _quotas.Clear();
        _lengths.Clear();
        _measured.Clear();
        _usages.Clear();
    }

    private bool IsWithin(ReadOnlySpan<byte> path, QuotaLimit limit, long usage)
    {
        if (limit.Max < 0 || usage <= limit.Max)
            return true;
        _settings.Listener?.LimitExceeded(path, limit.Kind, usage, limit.Max);
        return !limit.IsHard;
    }

    private void Add(ReadOnlySpan<byte> path, long count, long bytes, long zxid)
    {
        if (count == 0 && bytes == 0)
            return;
        for (; path.Length > 1; path = ZnodePath.ParentOf(path))
        {
            if (TryGet(path, out var quota))
                Set(path, quota with { Count = quota.Count + count, Bytes = quota.Bytes + bytes, Zxid = zxid });
        }
    }

    private void SetLimits(ReadOnlySpan<byte> limited, ReadOnlySpan<byte> data, long zxid)
    {
        if (!TryGet(limited, out var quota))
        {
            var (count, bytes) = Measure(limited);
            quota = new PendingQuota(true, default, count, bytes, zxid);
            _measured.Add(limited.ToArray());
        }
        Set(limited, quota with { Limits = QuotaLimits.Parse(data), Zxid = zxid });
    }

    private (long Count, long Bytes) Measure(ReadOnlySpan<byte> limited)
    {
        var (count, bytes) = QuotaTable.Measure(_state.Tree, limited, _changes.IsDeletedByClose);
        foreach (var (path, znode) in _changes.Znodes)
        {
            if (!path.AsSpan().StartsWith(limited) || (path.Length > limited.Length && path[limited.Length] != '/'))
                continue;
            if (_state.Tree.Find(path) is { } applied && !_changes.IsDeletedByClose(applied))
            {
                count--;
                bytes -= applied.Data.Length;
            }
            if (znode.Exists)
            {
                count++;
                bytes += znode.DataLength;
            }
        }
        return (count, bytes);
    }

    private bool TryGet(ReadOnlySpan<byte> path, out PendingQuota quota)
    {
        quota = default;
        if (_lengths.MayContain(path) && _byPath.TryGetValue(path, out quota))
            return quota.Exists;
        if (_state.Quotas.Find(path) is not { } applied)
            return false;
        quota = new PendingQuota(true, applied.Limits, applied.Count, applied.Bytes, 0);
        return true;
    }

    private void Set(ReadOnlySpan<byte> path, in PendingQuota quota)
    {
        if (_isInTransaction)
        {
            bool exists = _byPath.TryGetValue(path, out byte[]? key, out var before);
            // Each entry records a quota once.
            if (!exists || before.Zxid != quota.Zxid)
                _undo.Add((key ?? path.ToArray(), exists ? before : null));
        }
        int count = _quotas.Count;
        _byPath[path] = quota;
        if (_quotas.Count > count)
            _lengths.Add(path);
    }

    private void Remove(byte[] path)
    {
        if (_quotas.Remove(path))
            _lengths.Remove(path);
    }
}
