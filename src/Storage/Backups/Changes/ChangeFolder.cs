using System.Globalization;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Disks;
using static System.FormattableString;

namespace Coordination.Storage.Backups.Changes;

/// <summary>The change files of a service in its <see cref="BackupFolder"/>.</summary>
/// <remarks>The names contain all that a silo needs to continue a chain, because the program may move the files and leave only
/// their marks: <c>CLUSTER-TIME-SERVICE-CHAIN-FROM-TO-CHECKSUM</c>.</remarks>
internal sealed class ChangeFolder(BackupFolder backups, bool hasProgram)
{
    // An empty file with this suffix adds the backup of its time to a chain.
    private const string Start = ".start";

    /// <inheritdoc cref="BackupFolder.OwnUntil"/>
    public DateTimeOffset OwnUntil => backups.OwnUntil;

    /// <summary>Whether restores read this folder, because no program copies its files elsewhere.</summary>
    public bool IsDestination => !hasProgram;

    /// <summary>Measures the volume of a folder.</summary>
    public Func<string, DiskSpace> MeasureSpace { get; init; } = static path => DiskSpace.Measure(path);

    public DiskSpace ReadSpace() => MeasureSpace(PrivateFiles.CreateFolder(backups.Location).FullName);

    /// <summary>Lists the links of all chains, ordered by their first positions.</summary>
    public List<ChainLink> List()
    {
        var files = Find($"{backups.Name}-*-{backups.Service}*").ToHashSet();
        var paths = files.Select(static file =>
            Path.GetExtension(file.AsSpan()) is BackupFolder.Copied or BackupFolder.Copying ? file[..file.LastIndexOf('.')] : file);
        return [.. paths.Distinct().Select(path => Parse(path, files)).OfType<ChainLink>().OrderBy(static link => link.From)];
    }

    /// <summary>Finds the link after which the latest chain continues; null if there is no chain.</summary>
    public ChainLink? FindLastLink()
    {
        var links = List().FindAll(static link => !link.IsLost);
        uint? chain = links.MaxBy(static link => link.Time)?.Chain;
        return links.Where(link => link.Chain == chain).MaxBy(static link => link.To);
    }

    /// <summary>Writes a change file, which gets its name when it is complete and durable.</summary>
    /// <returns>The log after its last row.</returns>
    public LogTail Write(uint chain, DateTimeOffset time, LogTail from, IEnumerable<LogRow> rows)
    {
        PrivateFiles.CreateFolder(backups.Location);
        backups.NoteOwn(time);
        // A former leader can still be writing.
        string written = $"{backups.StemOf(time)}-{Guid.NewGuid():n}{ChangeHeader.Suffix}{BackupFolder.Temporary}";
        try
        {
            LogTail to;
            using (var stream = PrivateFiles.Open(written, FileMode.CreateNew, FileShare.Read))
            {
                to = ChangeWriter.Write(stream, from, rows).To;
                DiskSync.Flush(stream);
            }
            string file = StemOf(chain, time, from.Position, to.Position, to.Checksum) + ChangeHeader.Suffix;
            DiskRename.Move(written, file, overwrite: true);
            written = file;
            DiskSync.FlushFolder(backups.Location);
            return to;
        }
        catch
        {
            File.Delete(written);
            throw;
        }
    }

    public void AddBackup(uint chain, DateTimeOffset time, CheckpointState state) =>
        BackupFolder.Mark(StemOf(chain, time, state.Position, state.Position, state.Checksum) + Start);

    /// <summary>Whether the backup of a time exists, or the program has moved it without success.</summary>
    public bool HasBackup(DateTimeOffset time)
    {
        string file = backups.StemOf(time) + BackupFolder.Suffix;
        return File.Exists(file) || File.Exists(file + BackupFolder.Copying);
    }

    /// <summary>Whether this folder is the destination of the change files, and has a backup from before a time.</summary>
    public bool IsDestinationWithBackup(DateTimeOffset now) => IsDestination && backups.FindLatest(now) is not null;

    /// <summary>Removes a backup that cannot be copied from its chain.</summary>
    public void RemoveBackup(string backup) =>
        Array.ForEach(Find($"{Path.GetFileNameWithoutExtension(backup)}-*{Start}"), File.Delete);

    /// <summary>Deletes what a killed silo has left.</summary>
    public void DeleteIncomplete() =>
        Array.ForEach(Find($"{backups.Name}-*-{backups.Service}-*{ChangeHeader.Suffix}{BackupFolder.Temporary}"), File.Delete);

    public static void Delete(ChainLink link)
    {
        foreach (string suffix in (string[])["", BackupFolder.Copying, BackupFolder.Copied])
            File.Delete(link.Path + suffix);
    }

    private string[] Find(string pattern) =>
        Directory.Exists(backups.Location) ? Directory.GetFiles(backups.Location, pattern) : [];

    private string StemOf(uint chain, DateTimeOffset time, long from, long to, UInt128 checksum) =>
        Invariant($"{backups.StemOf(time)}-{chain:x8}-{from}-{to}-{(uint)checksum:x8}");

    private ChainLink? Parse(string path, HashSet<string> files)
    {
        var culture = CultureInfo.InvariantCulture;
        if (Path.GetExtension(path.AsSpan()) is not (Start or ChangeHeader.Suffix))
            return null;
        string[] parts = Path.GetFileNameWithoutExtension(path)[(backups.Name.Length + 1)..].Split('-');
        if (parts.Length != 6 || parts[1] != backups.Service || BackupFolder.ParseTime(parts[0]) is not { } time
            || !uint.TryParse(parts[2], NumberStyles.AllowHexSpecifier, culture, out uint chain)
            || !long.TryParse(parts[3], NumberStyles.None, culture, out long from)
            || !long.TryParse(parts[4], NumberStyles.None, culture, out long to)
            || !uint.TryParse(parts[5], NumberStyles.AllowHexSpecifier, culture, out uint checksum))
        {
            return null;
        }
        string file = from == to ? backups.StemOf(time) + BackupFolder.Suffix : path;
        return new ChainLink(path, time, chain, from, to, checksum)
        {
            Exists = files.Contains(file),
            IsExtra = files.Contains(file + BackupFolder.Extra),
            IsCopying = hasProgram && files.Contains(file + BackupFolder.Copying),
            IsCopied = files.Contains(hasProgram ? file + BackupFolder.Copied : file),
        };
    }
}
