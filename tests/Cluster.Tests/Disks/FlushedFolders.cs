using System.Diagnostics;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>Records the flushes of an ensemble's silos with flushes.c, and resets their folders to what they have
/// flushed.</summary>
internal sealed class FlushedFolders
{
    private readonly EnsembleCluster _ensemble;

    /// <summary>Has the silos that are started afterwards record their flushes.</summary>
    public FlushedFolders(EnsembleCluster ensemble) => (_ensemble, ensemble.Environment) = (ensemble, EnvironmentOf);

    public void Stall(int silo) => File.Create(Path.Combine(RecordsOf(silo), "stall")).Dispose();

    public void Resume(int silo) => File.Delete(Path.Combine(RecordsOf(silo), "stall"));

    /// <summary>Until the next power failure, the disk reports flushes that it does not carry out.</summary>
    public void IgnoreFlushes(int silo) => File.Create(Path.Combine(RecordsOf(silo), "ignore")).Dispose();

    /// <summary>Replaces the folder of a killed silo by its flushed entries with their flushed content.</summary>
    public void LosePower(int silo)
    {
        var (folder, records) = (_ensemble.FolderOf(silo), RecordsOf(silo));
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        Restore(folder, records, "root");
        File.Delete(Path.Combine(records, "ignore"));
        // The restored files are on the disk. The records of the next run need them under their new identities.
        var sync = new ProcessStartInfo("find", [folder, "-exec", "sync", "{}", "+"]);
        foreach (var (name, value) in EnvironmentOf(silo))
            sync.Environment[name] = value;
        using var process = Process.Start(sync)!;
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
    }

    private static void Restore(string folder, string records, string identity)
    {
        Directory.CreateDirectory(folder);
        string listing = Path.Combine(records, identity);
        string[] lines = File.Exists(listing) ? File.ReadAllLines(listing) : [];
        foreach (string[] entry in lines.Select(static line => line.Split(' ', 3)))
        {
            var (content, path) = (Path.Combine(records, entry[1]), Path.Combine(folder, entry[2]));
            if (entry[0] == "d")
                Restore(path, records, entry[1]);
            else
                File.WriteAllBytes(path, File.Exists(content) ? File.ReadAllBytes(content) : []);
        }
    }

    private Dictionary<string, string> EnvironmentOf(int silo) => new()
    {
        ["LD_PRELOAD"] = PreloadLibrary.Of("tests/Cluster.Tests/Disks/flushes.c"),
        ["FLUSHES_FOLDER"] = _ensemble.FolderOf(silo),
        ["FLUSHES_RECORD"] = Directory.CreateDirectory(RecordsOf(silo)).FullName,
    };

    private string RecordsOf(int silo) => _ensemble.PathOf($"records{silo}");
}
