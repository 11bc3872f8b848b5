using System.Globalization;
using Coordination.Migration.Replaying;

namespace Coordination.Migration.Files;

/// <summary>The snapshots and transaction logs of a ZooKeeper server.</summary>
internal sealed class ServerFolder
{
    public const string VersionFolder = "version-2";

    /// <summary>The file with which a silo locks the folder of a standalone server. It is no transaction log.</summary>
    public const string LockLogName = "log.7fffffffffffffff";

    private readonly string _logPath;
    private readonly DateTime _lastWrite;

    private ServerFolder(string path, string logPath, DataFile[] snapshots, DataFile[] logs)
    {
        Path = path;
        _logPath = logPath;
        _lastWrite = FindLastWrite();
        Snapshots = snapshots;
        Logs = logs;
        Epoch = Math.Max(ReadEpoch(VersionFolderOf(path)), ReadEpoch(logPath));
        string myId = System.IO.Path.GetFullPath(System.IO.Path.Combine(VersionFolderOf(path), "..", "myid"));
        Identity = File.Exists(myId) ? File.ReadAllText(myId).Trim() : myId;
    }

    /// <summary>The folder, as the user named it.</summary>
    public string Path { get; }

    /// <summary>The server's id; without one, the place where it would be. It is equal for two names of the same folder.</summary>
    public string Identity { get; }

    /// <summary>The snapshots, the latest first.</summary>
    public IReadOnlyList<DataFile> Snapshots { get; }

    /// <summary>The transaction logs, the latest last.</summary>
    public IReadOnlyList<DataFile> Logs { get; }

    /// <summary>The epoch of the last leader that the server followed; -1 if it never was in an ensemble.</summary>
    public long Epoch { get; }

    /// <summary>Says that the logs are probably in another folder; null if there are logs, or if their folder is certain.</summary>
    /// <remarks>Only a server without a transaction since its first start, or since a snapshot from its leader, has none.</remarks>
    public string? MissingLog { get; private init; }

    /// <summary>Whether a <c>dataDir</c> or a <c>dataLogDir</c> has files of ZooKeeper.</summary>
    /// <exception cref="UnauthorizedAccessException">The folder cannot be read.</exception>
    public static bool HasData(string folder)
    {
        try
        {
            return Directory.EnumerateFiles(System.IO.Path.Combine(folder, VersionFolder)).Any(static file => !file.EndsWith(".tmp"));
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }
    }

    /// <summary>Lists the files.</summary>
    /// <param name="dataDir">ZooKeeper's <c>dataDir</c>.</param>
    /// <param name="dataLogDir">ZooKeeper's <c>dataLogDir</c>; null if it is not set.</param>
    /// <exception cref="IOException">A folder has no data of ZooKeeper.</exception>
    public static ServerFolder Open(string dataDir, string? dataLogDir)
    {
        string path = VersionFolderOf(dataDir);
        string logPath = dataLogDir is null ? path : VersionFolderOf(dataLogDir);
        var snapshots = Find(path, "snapshot", "", ".gz", ".snappy").Reverse().ToArray();
        var logs = Find(logPath, "log", "").ToArray();
        if (snapshots.Length == 0 && logs.Length == 0)
            throw new IOException($"{path} contains neither snapshots nor transaction logs");
        bool isCertain = dataLogDir is not null && System.IO.Path.GetRelativePath(path, logPath) == ".";
        return new ServerFolder(dataDir, logPath, snapshots, logs)
        {
            MissingLog = logs.Length > 0 || isCertain ? null : $"{logPath} contains no transaction log",
        };
    }

    /// <summary>Returns the logs that can contain a transaction after a zxid, the earliest first.</summary>
    public IEnumerable<DataFile> LogsAfter(long zxid)
    {
        int first = Logs.Count - 1;
        while (first > 0 && Logs[first].Zxid > zxid + 1)
            first--;
        return Logs.Skip(first);
    }

    /// <summary>The last transaction in the logs; default if there is none.</summary>
    /// <exception cref="DamagedFileException">The last log is damaged.</exception>
    public TransactionHeader ReadLastTransaction()
    {
        TransactionHeader last = default;
        // The last log is empty if its server was stopped before the first write to it.
        for (int i = Logs.Count - 1; i >= 0 && last.Zxid == 0; i--)
        {
            using var log = new TransactionLogReader(Logs[i]);
            while (log.TryRead(out var transaction))
            {
                if (TransactionLogReader.ZxidOf(transaction) > last.Zxid)
                    last = TransactionHeader.Of(transaction);
            }
        }
        return last;
    }

    /// <summary>Whether a log was written since this list was created.</summary>
    public bool HasChanged() => FindLastWrite() != _lastWrite;

    private DateTime FindLastWrite() =>
        Find(_logPath, "log", "").Select(static file => File.GetLastWriteTimeUtc(file.Path)).DefaultIfEmpty().Max();

    private static string VersionFolderOf(string folder)
    {
        if (!Directory.Exists(folder))
            throw new DirectoryNotFoundException($"{folder} is not a folder");
        string version = System.IO.Path.Combine(folder, VersionFolder);
        if (Directory.Exists(version))
            return version;
        return System.IO.Path.GetFileName(System.IO.Path.GetFullPath(folder).TrimEnd('/')) == VersionFolder
            ? folder
            : throw new DirectoryNotFoundException(
                $"{folder} is no dataDir or dataLogDir of ZooKeeper: it contains no folder {VersionFolder}");
    }

    private static IEnumerable<DataFile> Find(string folder, string prefix, params string[] extensions)
    {
        var files = new List<DataFile>();
        foreach (string path in Directory.EnumerateFiles(folder, $"{prefix}.*"))
        {
            string rest = System.IO.Path.GetFileName(path)[(prefix.Length + 1)..];
            int end = rest.IndexOf('.') is var dot and >= 0 ? dot : rest.Length;
            if (extensions.Contains(rest[end..])
                && long.TryParse(rest.AsSpan(0, end), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long zxid)
                && zxid is >= 0 and < long.MaxValue)
            {
                files.Add(new DataFile(path, zxid));
            }
        }
        return files.OrderBy(static file => file.Zxid);
    }

    private static long ReadEpoch(string folder)
    {
        string file = System.IO.Path.Combine(folder, "currentEpoch");
        return File.Exists(file) && long.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out long epoch) ? epoch : -1;
    }
}

/// <summary>A snapshot or a transaction log.</summary>
/// <param name="Path">The path.</param>
/// <param name="Zxid">For a snapshot, the last zxid that it is sure to contain; for a log, its first zxid.</param>
internal readonly record struct DataFile(string Path, long Zxid)
{
    /// <summary>Opens the file, also while its server is running.</summary>
    public FileStream Open() => new(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
}
