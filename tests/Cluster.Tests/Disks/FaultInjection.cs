namespace Coordination.Cluster.Tests.Disks;

/// <summary>Injects disk errors into the log of a server that runs with <see cref="Environment"/>.</summary>
internal sealed class FaultInjection : IDisposable
{
    private const int InputOutputError = 5;
    private const int NoSpaceLeft = 28;
    private const int QuotaExceeded = 122;
    private const int All = -1;

    // Matches log.db with its companion files.
    private const string LogFilePrefix = "log.";

    private readonly TemporaryDirectory _directory = new();

    /// <summary>The environment variables that a server needs.</summary>
    internal IReadOnlyDictionary<string, string> Environment => new Dictionary<string, string>
    {
        ["LD_PRELOAD"] = PreloadLibrary.Of("tests/Cluster.Tests/Disks/faults.c"),
        ["FAULTS_CONTROL"] = ControlFile,
        ["FAULTS_PREFIX"] = LogFilePrefix,
    };

    /// <summary>The number of failed calls.</summary>
    internal int Hits => File.Exists(ControlFile + ".hits") ? File.ReadAllLines(ControlFile + ".hits").Length : 0;

    /// <summary>Whether a process has loaded the library.</summary>
    internal bool IsLoaded => File.Exists(ControlFile + ".loaded");

    private string ControlFile => _directory.Combine("control");

    /// <summary>Makes writes to the log fail, because no space is left.</summary>
    internal void FillDisk() => Control($"write {NoSpaceLeft} {All}");

    /// <summary>Makes writes to the log fail, because the disk quota is exceeded.</summary>
    internal void ExceedQuota() => Control($"write {QuotaExceeded} {All}");

    /// <summary>Makes flushes of the log fail.</summary>
    internal void FailFlushes(int count = All) => Control($"flush {InputOutputError} {count}");

    /// <summary>Ends the faults.</summary>
    internal void Heal() => File.Delete(ControlFile);

    public void Dispose() => _directory.Dispose();

    private void Control(string text)
    {
        // The move is atomic, so the server never reads a partial file.
        string written = _directory.Combine("control.new");
        File.WriteAllText(written, text);
        File.Move(written, ControlFile, overwrite: true);
    }
}
