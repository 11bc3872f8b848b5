using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Storage.Folders;

namespace Coordination.Hosting.Options.Images;

/// <summary>Chooses the data folder of a silo that replaces a ZooKeeper server, or that has replaced one.</summary>
/// <remarks>The default is below ZooKeeper's <c>dataDir</c>, which is the only place that is certainly a volume.</remarks>
internal static class ReplacedFolder
{
    public static string Below(string dataDir) => Path.Join(dataDir, "coordination");

    /// <summary>Whether a server has run with this <c>dataDir</c>, or may have.</summary>
    public static bool WasUsed(string dataDir) =>
        HasAny(dataDir, ServerFolder.VersionFolder, "myid") || HasSiloData(Below(dataDir));

    /// <summary>Returns the folder for <c>--replace-zookeeper</c>.</summary>
    /// <param name="dataDir">ZooKeeper's folder.</param>
    /// <param name="named">The folder that the user has chosen, if any.</param>
    /// <param name="usual">The default without the option.</param>
    /// <exception cref="OptionException">The choice would hide the data of a silo.</exception>
    public static string Choose(string dataDir, string? named, string usual) =>
        named is null && !HasSiloData(Below(dataDir)) && DataFolder.HasData(usual)
            ? throw new OptionException(
                $"{Path.GetFullPath(usual)} has the data of a silo, but {KnownOptions.ReplaceZooKeeper} would use "
                + $"{Below(dataDir)}. Select one of them with {KnownOptions.DataDir}")
            : named ?? Below(dataDir);

    /// <summary>Finds the folder of an earlier start with that option; null if there was none.</summary>
    /// <exception cref="OptionException">Two folders have data.</exception>
    public static string? FindEarlier(IEnumerable<string> dataDirs, string? named, string usual)
    {
        if (named is not null)
            return dataDirs.Any(IsLocked) && HasSiloData(named) ? named : null;
        string? folder = dataDirs.Select(Below).FirstOrDefault(HasSiloData);
        return folder is not null && DataFolder.HasData(usual)
            ? throw new OptionException(
                $"{folder} and {Path.GetFullPath(usual)} both have the data of a silo. "
                + $"Select one of them with {KnownOptions.DataDir}")
            : folder;
    }

    private static bool IsLocked(string dataDir) => new ZooKeeperLock(dataDir, dataLogDir: null).IsRecorded;

    // A repair can leave only the member's file. A start on a folder of another user fails, which is better than an empty tree.
    public static bool HasSiloData(string folder) =>
        DataFolder.HasData(folder) || (Directory.Exists(folder) && HasAny(folder, MemberFile.Name));

    private static bool HasAny(string folder, params string[] names)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries(folder).Any(entry => names.Contains(Path.GetFileName(entry)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return e is not DirectoryNotFoundException;
        }
    }
}
