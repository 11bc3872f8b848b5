using Coordination.Storage.Sqlite.Native;

namespace Coordination.Storage.Sqlite;

/// <summary>The native library of SQLite.</summary>
internal static class SqliteLibrary
{
    private static readonly Lazy<Exception?> _failure = new(TryLoad);

    /// <exception cref="PlatformNotSupportedException">The library cannot be loaded.</exception>
    public static void Load()
    {
        if (_failure.Value is not { } failure)
            return;
        // The message of the loader is "version `GLIBC_2.28' not found", among those for each path that it has tried.
        throw new PlatformNotSupportedException(
            failure.Message.Contains("GLIBC_", StringComparison.Ordinal)
                ? "SQLite needs glibc 2.28 or later, as in RHEL 8, Debian 10 and Ubuntu 20.04. On this system, use the container "
                    + "image, or --database"
                : $"cannot load SQLite: {failure.Message}",
            failure);
    }

    private static Exception? TryLoad()
    {
        try
        {
            SqliteLoader.Load();
            return null;
        }
        catch (DllNotFoundException e)
        {
            return e;
        }
    }
}
