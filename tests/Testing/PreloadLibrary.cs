using System.Collections.Concurrent;
using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>Compiles libraries for LD_PRELOAD, which replace the system calls of a server.</summary>
public static class PreloadLibrary
{
    private static readonly ConcurrentDictionary<string, Lazy<string>> s_libraries = [];

    /// <summary>Returns the path of the library, which is compiled once in a test run.</summary>
    /// <param name="source">The C file, relative to the repository.</param>
    public static string Of(string source) => s_libraries.GetOrAdd(source, static source => new(() => Compile(source))).Value;

    private static string Compile(string source)
    {
        SkipException.ThrowIf(!OperatingSystem.IsLinux(), "needs LD_PRELOAD of Linux");
        var folder = new TemporaryDirectory();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Dispose();
        ServerUser.Open(folder);
        string library = folder.Combine($"{Path.GetFileNameWithoutExtension(source)}.so");
        var command = new ProcessStartInfo("gcc", ["-Wall", "-Wextra", "-O2", "-shared", "-fPIC", "-o", library, source, "-ldl"])
        {
            WorkingDirectory = RepositoryRoot.Path,
        };
        var (exitCode, messages) = ChildProcess.Run(command, "gcc libc6-dev");
        Assert.True(exitCode == 0, $"gcc fails for {source}:\n{messages}");
        return library;
    }
}
