namespace Coordination.Cluster.Tests.Disks;

/// <summary>Puts the folder of each silo of a new ensemble on a <see cref="TearingDisk"/>.</summary>
internal sealed class FlushedFolders
{
    private readonly EnsembleCluster _ensemble;
    // What the last power failure has left to each silo.
    private readonly Dictionary<int, TearingDisk> _disks = [];
    private readonly Random _random = new(ClusterSettings.Seed);

    /// <summary>Has the silos that are started afterwards record their writes and flushes.</summary>
    public FlushedFolders(EnsembleCluster ensemble)
    {
        _ensemble = ensemble;
        ensemble.Environment = silo => TraceOf(silo).Environment;
    }

    public void Stall(int silo) => TraceOf(silo).StallFlushes();

    public bool HasStalled(int silo) => TraceOf(silo).HasStalled;

    public void Resume(int silo) => TraceOf(silo).Heal();

    /// <summary>Until the next power failure, the disk reports flushes that it does not carry out.</summary>
    public void IgnoreFlushes(int silo) => TraceOf(silo).IgnoreFlushes();

    /// <summary>Replaces the folder of a killed silo by what a power failure leaves. Each kill must be followed by this.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="chance">The probability that anything unflushed survives; null for a random one for each file.</param>
    public void LosePower(int silo, double? chance = null)
    {
        var disk = _disks.GetValueOrDefault(silo) ?? new TearingDisk();
        TraceOf(silo).Take().ForEach(disk.Apply);
        TraceOf(silo).Heal();
        disk.WriteRemains(_ensemble.FolderOf(silo), _random, chance);
        _disks[silo] = TearingDisk.Of(_ensemble.FolderOf(silo));
    }

    private DiskTrace TraceOf(int silo) => new(_ensemble.FolderOf(silo), _ensemble.PathOf($"records{silo}"));
}
