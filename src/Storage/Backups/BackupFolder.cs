using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;

namespace Coordination.Storage.Backups;

/// <summary>A folder with the scheduled backups of a service.</summary>
/// <param name="path">The folder, which is created when it is needed.</param>
/// <param name="name">The beginning of the file names.</param>
/// <param name="services">The possible values of <see cref="Service"/>. The first one is for a folder without their files.</param>
internal sealed class BackupFolder(string path, string name, params string[] services)
{
    public const string Suffix = ".backup";
    public const string Temporary = ".tmp";
    // An empty file with this suffix records that a backup was copied elsewhere, for the next start and the next leader.
    public const string Copied = ".copied";
    // Likewise while the program runs, and after it has moved the backup and failed.
    public const string Copying = ".copying";
    // Likewise for a backup that was not scheduled: see BackupRetention.
    public const string Extra = ".extra";

    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const int ServiceIdLength = 4;

    private readonly Lock _ownGate = new();
    // Chosen at the first use: the start of a silo must not wait for the folder.
    private string? _service = services is [var only] ? only : null;
    private long _ownUntil = DateTimeOffset.UtcNow.UtcTicks;

    public string Location => Path.GetFullPath(path);

    public string Name => name;

    /// <summary>The data folder of the silo, whose history a backup must not cost; none for a database.</summary>
    public IReadOnlyList<string> DataFolders { get; init; } = [];

    /// <summary>The end of the file names, which distinguishes services of one name. Other files are ignored.</summary>
    public string Service => _service ?? FindService() ?? services[0];

    /// <summary>The latest time in the name of a file that this silo can have written, also before its start.</summary>
    /// <remarks>A silo copies the files up to this time even if another silo leads, because the leader may have another folder. It
    /// leaves later files alone, because they are those of a leader that shares the folder.</remarks>
    public DateTimeOffset OwnUntil => new(Volatile.Read(ref _ownUntil), TimeSpan.Zero);

    private string Ending => $"-{Service}{Suffix}";

    private string[] Endings => [Ending, Ending + Copying, Ending + Copied];

    /// <summary>Returns the folder as the silos of one service see it.</summary>
    public static BackupFolder Of(string path, string cluster, IDataStore store) =>
        Of(path, cluster, store.TicketKey, (store as DataFolder)?.Path, store.Log.Margin is null ? [] : [store.Description]);

    /// <inheritdoc cref="Of(string, string, IDataStore)"/>
    /// <remarks><paramref name="standaloneFolder"/> is null for the silos of a cluster.</remarks>
    public static BackupFolder Of(
        string path, string cluster, ReadOnlyMemory<byte> ticketKey, string? standaloneFolder, IReadOnlyList<string> dataFolders)
    {
        // Only the silos of one service share the key, and a copy of a standalone silo's folder, which has another path.
        string place = Path.TrimEndingDirectorySeparator(standaloneFolder ?? "");
        // Earlier versions have included a trailing separator. A service that has such files keeps their id.
        string[] places = place == "" ? [place] : [place, place + Path.DirectorySeparatorChar];
        return new BackupFolder(path, Uri.EscapeDataString(cluster), Array.ConvertAll(places, IdOf)) { DataFolders = dataFolders };

        string IdOf(string text) => Convert.ToHexStringLower(
            HMACSHA256.HashData(ticketKey.Span, Encoding.UTF8.GetBytes($"backups of {text}")), 0, ServiceIdLength);
    }

    public static DateTimeOffset? ParseTime(string text) => DateTimeOffset.TryParseExact(
        text, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : null;

    /// <summary>The path of the backup of a time, without its suffix.</summary>
    public string StemOf(DateTimeOffset time) =>
        Path.Combine(Location, $"{name}-{time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}-{Service}");

    /// <summary>Returns the time of the latest backup; null if there is none.</summary>
    /// <param name="now">Backups with a later time are ignored: the clock was wrong when they were written.</param>
    /// <remarks>A backup still counts if the program has moved it. The files are listed in the order of their creation.</remarks>
    public DateTimeOffset? FindLatest(DateTimeOffset now) => Endings.SelectMany(Files)
        .Where(file => file.Time <= now).Max(static file => (DateTimeOffset?)file.Time);

    /// <summary>Like <see cref="FindLatest"/>, but without extra backups, which must not postpone the scheduled ones.</summary>
    public DateTimeOffset? FindLatestScheduled(DateTimeOffset now) => Endings.SelectMany(Files).Select(static file => file.Time)
        .Except(ExtraTimes()).Where(time => time <= now).Max(static time => (DateTimeOffset?)time);

    /// <summary>Lists the backups that were not copied, the latest first.</summary>
    /// <param name="until">Later backups are left out; null for no limit.</param>
    public List<string> FindUncopied(DateTimeOffset? until = null) =>
    [
        .. Files(Ending).Where(file => !(file.Time > until)).Select(static file => Path.GetFullPath(file.Path))
            .Where(static file => !File.Exists(file + Copied)),
    ];

    /// <summary>Raises <see cref="OwnUntil"/> for a file that this silo writes.</summary>
    public void NoteOwn(DateTimeOffset time)
    {
        lock (_ownGate)
            Volatile.Write(ref _ownUntil, Math.Max(_ownUntil, time.UtcTicks));
    }

    /// <summary>Returns the mark of a backup that the program has moved without success, unless a later one was copied.</summary>
    public string? FindAbandoned()
    {
        var copied = Files(Ending + Copied).FirstOrDefault().Time;
        return Files(Ending + Copying).Find(mark => mark.Time > copied && !File.Exists(mark.Path[..^Copying.Length])).Path;
    }

    /// <summary>Runs the program that copies or moves a backup, and records the outcome.</summary>
    public static async Task CopyAsync(string file, Func<Task> copy)
    {
        Mark(file + Copying);
        try
        {
            await copy();
        }
        catch when (File.Exists(file))
        {
            File.Delete(file + Copying);
            throw;
        }
        Mark(file + Copied);
        File.Delete(file + Copying);
    }

    /// <summary>Writes a backup. The file gets its name when it is complete and durable.</summary>
    /// <param name="time">The time for its name.</param>
    /// <param name="write">Writes the content.</param>
    /// <param name="isExtra">Whether it is not the scheduled one.</param>
    /// <returns>The path of the file.</returns>
    public async Task<string> WriteAsync(DateTimeOffset time, Func<Stream, Task> write, bool isExtra = false)
    {
        PrivateFiles.CreateFolder(path);
        NoteOwn(time);
        // A silo that was killed may have left one.
        foreach (var (left, _) in Files(Ending + Temporary))
            File.Delete(left);
        string file = StemOf(time) + Suffix;
        string written = file + Temporary;
        try
        {
            var options = PrivateFiles.OptionsOf(FileMode.CreateNew, FileShare.Read);
            await using (var stream = new BackupFile(written, options, DataFolders))
            {
                await write(stream);
                DiskSync.Flush(stream);
            }
            // First, so that the backup never counts as a scheduled one.
            if (isExtra)
                Mark(file + Extra);
            DiskRename.Move(written, file);
            written = file;
            DiskSync.FlushFolder(path);
            return file;
        }
        catch
        {
            // Also after the rename: the next attempt would take the file for a durable backup, and report success.
            File.Delete(written);
            if (isExtra)
                File.Delete(file + Extra);
            throw;
        }
    }

    /// <summary>Deletes the backups that <see cref="BackupRetention"/> does not keep.</summary>
    /// <param name="kept">How many scheduled ones are kept.</param>
    /// <param name="now">Backups with a later time are ignored. Otherwise they would displace every new one.</param>
    public void Trim(int kept, DateTimeOffset now)
    {
        var extra = ExtraTimes();
        foreach (string ending in Endings)
        {
            var files = Files(ending);
            var backups = files.ConvertAll(file => (file.Time, extra.Contains(file.Time)));
            var times = BackupRetention.FindKept(backups, kept, now);
            // For a limited time, because a damaged backup is never copied.
            if (ending == Ending)
                PreferUncopied(times, BackupRetention.FindKept(backups, 2 * kept, now).Except(times));
            foreach (var (file, _) in files.Where(file => file.Time <= now).ExceptBy(times, static file => file.Time))
                File.Delete(file);
        }
        foreach (var time in extra.Except(Endings.SelectMany(Files).Select(static file => file.Time)))
            File.Delete(StemOf(time) + Suffix + Extra);
    }

    // It is not flushed: without it, the backup is only written or copied again.
    public static void Mark(string file) => PrivateFiles.Open(file, FileMode.Create, FileShare.Read).Dispose();

    // An older backup that is not copied takes the place of the oldest one that is. The latest backup always stays.
    private void PreferUncopied(List<DateTimeOffset> kept, IEnumerable<DateTimeOffset> older)
    {
        foreach (var uncopied in older.Where(time => !IsCopied(time)).ToList())
        {
            if (kept.FindLastIndex(IsCopied) is > 0 and var index)
                kept[index] = uncopied;
        }

        bool IsCopied(DateTimeOffset time) => File.Exists(StemOf(time) + Suffix + Copied);
    }

    private HashSet<DateTimeOffset> ExtraTimes() => [.. Files(Ending + Extra).Select(static mark => mark.Time)];

    // The one with the latest file. Without any file the choice stays open, because the volume may be mounted later.
    private string? FindService()
    {
        if (!Directory.Exists(path))
            return null;
        var latest = services.Select(service => (
            Service: service, File: Directory.EnumerateFiles(path, $"{name}-*Z-{service}*").Max(StringComparer.Ordinal)));
        string? found = latest.Where(static one => one.File is not null).OrderBy(static one => one.File, StringComparer.Ordinal)
            .LastOrDefault().Service;
        return Interlocked.CompareExchange(ref _service, found, null) ?? found;
    }

    // The latest first.
    private List<(string Path, DateTimeOffset Time)> Files(string ending)
    {
        var files = new List<(string Path, DateTimeOffset Time)>();
        if (!Directory.Exists(path))
            return files;
        foreach (string file in Directory.EnumerateFiles(path, $"{name}-*{ending}"))
        {
            if (ParseTime(Path.GetFileName(file)[(name.Length + 1)..^ending.Length]) is { } time)
                files.Add((file, time));
        }
        files.Sort(static (one, other) => other.Time.CompareTo(one.Time));
        return files;
    }
}
