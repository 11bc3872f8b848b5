namespace Coordination.Testing;

/// <summary>Kinds of system calls on a file. Their names are those of faults.c.</summary>
[Flags]
public enum FileCalls
{
    Read = 1,
    Write = 2,
    Flush = 4,
    Rename = 8,
}

/// <summary>Injects disk errors into the processes that run with <see cref="Environment"/>.</summary>
public sealed class FaultInjection : IDisposable
{
    /// <summary>The pattern of log.db with its segments.</summary>
    public const string Log = "*/@(log.db*|segments-*)";

    /// <summary>The pattern of the segments alone.</summary>
    public const string Segments = "*.segment";

    /// <summary>The pattern of checkpoint.db with its companion files.</summary>
    public const string Checkpoint = "*/checkpoint.db*";

    /// <summary>The count of a fault that lasts until <see cref="Heal"/>.</summary>
    public const int All = -1;

    private const int InputOutputError = 5;
    private const int NoSpaceLeft = 28;
    private const int QuotaExceeded = 122;

    private readonly TemporaryDirectory _directory = new();
    private int _faults;

    /// <summary>The environment variables that a process needs.</summary>
    public IReadOnlyDictionary<string, string> Environment => new Dictionary<string, string>
    {
        ["LD_PRELOAD"] = PreloadLibrary.Of("tests/Testing/faults.c"),
        ["FAULTS_CONTROL"] = ControlFile,
    };

    /// <summary>The failed calls since the latest fault began, such as "read /data/log.db".</summary>
    public IReadOnlyList<string> FailedCalls => File.Exists(HitsFile) ? File.ReadAllLines(HitsFile) : [];

    /// <summary>The number of <see cref="FailedCalls"/>.</summary>
    public int Hits => FailedCalls.Count;

    /// <summary>Whether a process has loaded the library.</summary>
    public bool IsLoaded => File.Exists(ControlFile + ".loaded");

    private string ControlFile => _directory.Combine("control");

    private string HitsFile => ControlFile + ".hits";

    /// <summary>The count that fails one operation. After a failed rename, .NET tries a link.</summary>
    public static int Once(FileCalls call) => call == FileCalls.Rename ? 2 : 1;

    /// <summary>The environment of a process to which every file system reports these megabytes.</summary>
    public static IReadOnlyDictionary<string, string> ReportingVolume(long size, long available) => new Dictionary<string, string>
    {
        ["LD_PRELOAD"] = PreloadLibrary.Of("tests/Testing/faults.c"),
        ["FAULTS_VOLUME"] = $"{size} {available}",
    };

    /// <summary>Makes writes to the log fail, because no space is left.</summary>
    public void FillDisk() => Control(FileCalls.Write, NoSpaceLeft, Log, All, 0);

    /// <summary>Makes writes to the matching files fail, because the disk quota is exceeded.</summary>
    public void ExceedQuota(string pattern) => Control(FileCalls.Write, QuotaExceeded, pattern, All, 0);

    /// <summary>Makes writes to the matching files fail, because no space is left.</summary>
    public void FillDiskOf(string pattern) => Control(FileCalls.Write, NoSpaceLeft, pattern, All, 0);

    /// <summary>Makes flushes of the log fail.</summary>
    public void FailFlushes(int count = All) => Fail(FileCalls.Flush, Log, count);

    /// <summary>Makes calls fail with EIO, in place of any earlier fault.</summary>
    /// <param name="calls">The kinds of the failing calls.</param>
    /// <param name="pattern">A shell pattern for the whole path, in which * also matches slashes and @(a|b) is a choice.</param>
    /// <param name="count">How many calls fail, in all processes together.</param>
    /// <param name="after">How many matching calls succeed first.</param>
    public void Fail(FileCalls calls, string pattern, int count = All, int after = 0) =>
        Control(calls, InputOutputError, pattern, count, after);

    /// <summary>Makes calls wait until <see cref="Heal"/>. They count as <see cref="Hits"/>.</summary>
    public void Hang(FileCalls calls, string pattern) => Control(calls, error: 0, pattern, All, 0);

    /// <summary>Ends the faults.</summary>
    public void Heal() => File.Delete(ControlFile);

    public void Dispose() => _directory.Dispose();

    private void Control(FileCalls calls, int error, string pattern, int count, int after)
    {
        Heal();
        File.Delete(HitsFile);
        string kinds = calls.ToString().Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();
        // The move is atomic, so the process never reads a partial file.
        string written = _directory.Combine("control.new");
        File.WriteAllText(written, $"{++_faults} {kinds} {error} {after} {count} {pattern}");
        File.Move(written, ControlFile, overwrite: true);
    }
}
