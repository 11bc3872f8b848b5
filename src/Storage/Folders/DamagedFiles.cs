using System.Globalization;
using Coordination.Storage.Disks;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Folders;

/// <summary>Keeps the files that a repair replaces, in one subfolder of <c>damaged</c> for each repair. They may contain the last
/// copy of some writes, so none is deleted until the server has received verified data.</summary>
internal static class DamagedFiles
{
    public const string Name = "damaged";

    private const int MaxKept = 3;

    /// <summary>Moves a log or a checkpoint with all their files to a new subfolder. They must be closed, and the folder
    /// locked.</summary>
    /// <exception cref="DataFolderException">Earlier repairs were not completed.</exception>
    public static void SetAside(string folder, params string[] names)
    {
        var files = names.SelectMany(static name => (string[])[name, $"{name}-wal", $"{name}-shm"])
            .Where(name => File.Exists(Path.Combine(folder, name))).ToList();
        List<string> rows = names.Contains(LogFile.Name)
            ? [.. SegmentFolder.List(folder, except: IncomingFiles.ReadAcceptedLog(folder)), .. ValueFileNames.List(folder)]
            : [];
        if (files.Count == 0 && rows.Count == 0)
            return;
        string root = PrivateFiles.CreateFolder(Path.Combine(folder, Name)).FullName;
        var kept = List(folder);
        // A move that has failed continues in its subfolder. Otherwise a supervisor's restarts would use up the limit.
        bool continues = kept is [.., var last] && !files.Concat(rows).Any(name => Path.Exists(Path.Combine(last.Path, name)));
        if (!continues && kept.Count >= MaxKept)
            throw new DataFolderException($"{root} has the files of {kept.Count} repairs that were not completed: check the disk");
        string number = (kept.LastOrDefault().Number + (continues ? 0 : 1)).ToString(CultureInfo.InvariantCulture);
        string target = PrivateFiles.CreateFolder(Path.Combine(root, number)).FullName;
        // First and durably. If a crash left them behind their log, the installation of a received log would delete them.
        Move(rows, folder, target);
        Move(files, folder, target);
    }

    /// <summary>Deletes the log and the checkpoint if both can be read, and have neither rows nor a term.</summary>
    public static bool TryDeleteUnused(string folder)
    {
        string[] paths = [Path.Combine(folder, CheckpointFile.Name), Path.Combine(folder, LogFile.Name)];
        if (ValueFileNames.List(folder).Count > 0 || SegmentFolder.List(folder).Count > 1)
            return false;
        try
        {
            using var checkpoint = SqliteDatabase.Open(paths[0], SqliteAccess.Read, cacheKilobytes: 64);
            checkpoint.KeepWalOnClose();
            using var log = IStoredLog.Open(folder, isInUse: false);
            log.CheckAsStart();
            if (new CheckpointReader(checkpoint).ReadState().State.Position > 0 || log.ReadTail().Position > 0
                || log.ReadRaft() is { HasJoined: true })
            {
                return false;
            }
        }
        catch (Exception failure) when (failure is DataFolderException or LogCorruptException or LogUnavailableException)
        {
            return false;
        }
        foreach (string path in paths.SelectMany(static path => (string[])[$"{path}-wal", $"{path}-shm", path]))
            File.Delete(path);
        SegmentFolder.DeleteAll(folder);
        return true;
    }

    /// <summary>Deletes all but the files of the last repair, which is complete.</summary>
    public static void DeleteEarlier(string folder)
    {
        try
        {
            foreach (var (_, path) in List(folder).SkipLast(1))
                Directory.Delete(path, recursive: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The next repair tries again.
        }
    }

    private static void Move(List<string> names, string folder, string target)
    {
        if (names.Count == 0)
            return;
        foreach (string name in names)
        {
            if (SegmentFolder.IsName(name))
                DiskRename.MoveFolder(Path.Combine(folder, name), Path.Combine(target, name));
            else
                DiskRename.Move(Path.Combine(folder, name), Path.Combine(target, name));
        }
        foreach (string changed in (string[])[target, Path.Combine(folder, Name), folder])
            DiskSync.FlushFolder(changed);
    }

    private static List<(long Number, string Path)> List(string folder) => !Directory.Exists(Path.Combine(folder, Name))
        ? []
        : [.. Directory.EnumerateDirectories(Path.Combine(folder, Name))
            .Select(static path => (Number: long.TryParse(Path.GetFileName(path), out long number) ? number : 0, path))
            .Where(static each => each.Number > 0).Order()];
}
