using System.Runtime.InteropServices;

namespace Coordination.Storage.Sqlite.Native;

/// <summary>Binds all calls of SQLite in this assembly to one native library.</summary>
/// <remarks>In an application, that is the copy of PrivateCopy.props, so the two share no version, configuration, memory limit or
/// extension. The silo and the tool have the library under its usual name.</remarks>
internal static class SqliteLoader
{
    public const string Library = "e_sqlite3";

    private const string PrivateCopy = $"{Library}_coordination";

    private static readonly Lazy<nint> s_library = new(Bind);

    /// <summary>Call it before the first call of SQLite.</summary>
    /// <exception cref="DllNotFoundException">The library is missing, or does not run on this system.</exception>
    public static void Load() => _ = s_library.Value;

    private static nint Bind()
    {
        nint library = Find();
        NativeLibrary.SetDllImportResolver(typeof(SqliteLoader).Assembly, (name, _, _) => name == Library ? library : 0);
        return library;
    }

    private static nint Find()
    {
        var assembly = typeof(SqliteLoader).Assembly;
        string[] names = [PrivateCopy, PathForProjectReference(), Library];
        foreach (string name in names)
        {
            if (NativeLibrary.TryLoad(name, assembly, searchPath: null, out nint library))
                return library;
        }
        // Only an exception has the cause, and one would slow down every start.
        List<string> causes = [];
        foreach (string name in names)
        {
            try
            {
                return NativeLibrary.Load(name, assembly, searchPath: null);
            }
            catch (DllNotFoundException failure)
            {
                causes.Add(failure.Message);
            }
        }
        throw new DllNotFoundException(string.Join('\n', causes));
    }

    // The runtime searches this folder only for the files of packages.
    private static string PathForProjectReference()
    {
        string runtime = RuntimeInformation.RuntimeIdentifier;
        bool isMusl = runtime.Contains("musl", StringComparison.Ordinal) || runtime.StartsWith("alpine", StringComparison.Ordinal);
        var (system, file) = OperatingSystem.IsWindows() ? ("win", $"{PrivateCopy}.dll")
            : OperatingSystem.IsMacOS() ? ("osx", $"lib{PrivateCopy}.dylib")
            : (isMusl ? "linux-musl" : "linux", $"lib{PrivateCopy}.so");
        string processor = runtime[(runtime.LastIndexOf('-') + 1)..];
        return Path.Combine(AppContext.BaseDirectory, "runtimes", $"{system}-{processor}", "native", file);
    }
}
