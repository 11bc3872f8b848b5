using System.ComponentModel;
using System.Diagnostics;

namespace Coordination.Cluster.Tests.Crashes;

/// <summary>Injects disk errors into the log of a server that runs with <see cref="Environment"/>.</summary>
internal sealed class FaultInjection : IDisposable
{
    private const int InputOutputError = 5;
    private const int NoSpaceLeft = 28;
    private const int QuotaExceeded = 122;
    private const int All = -1;

    // Matches the silo's log.db with its companion files, and the log of ZooKeeper.
    private const string LogFilePrefix = "log.";

    private readonly TemporaryDirectory _directory = new();

    private FaultInjection()
    {
    }

    /// <summary>The environment variables that a server needs.</summary>
    internal IReadOnlyDictionary<string, string> Environment => new Dictionary<string, string>
    {
        ["LD_PRELOAD"] = Library,
        ["FAULTS_CONTROL"] = ControlFile,
        ["FAULTS_PREFIX"] = LogFilePrefix,
    };

    /// <summary>The number of failed calls.</summary>
    internal int Hits => File.Exists(ControlFile + ".hits") ? File.ReadAllLines(ControlFile + ".hits").Length : 0;

    /// <summary>Whether a process has loaded the library.</summary>
    internal bool IsLoaded => File.Exists(ControlFile + ".loaded");

    private string Library => _directory.Combine("faults.so");

    private string ControlFile => _directory.Combine("control");

    internal static async Task<FaultInjection> CompileAsync()
    {
        var faults = new FaultInjection();
        try
        {
            string source = Path.Combine(RepositoryRoot.Path, "tests", "Cluster.Tests", "Crashes", "faults.c");
            using var compiler = Process.Start(new ProcessStartInfo(
                "gcc", ["-Wall", "-Wextra", "-O2", "-shared", "-fPIC", "-o", faults.Library, source, "-ldl"])
            {
                RedirectStandardError = true,
            })!;
            string messages = await compiler.StandardError.ReadToEndAsync();
            await compiler.WaitForExitAsync();
            Assert.True(compiler.ExitCode == 0, $"gcc does not compile {source}:\n{messages}");
            return faults;
        }
        catch (Win32Exception exception)
        {
            faults.Dispose();
            throw new MissingProgramException("gcc", "gcc libc6-dev", exception);
        }
    }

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
