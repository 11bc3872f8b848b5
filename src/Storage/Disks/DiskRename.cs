using System.Runtime.InteropServices;

namespace Coordination.Storage.Disks;

/// <summary>Renames files and folders, with errors that name both paths. Those of .NET name neither for a failing disk.</summary>
internal static class DiskRename
{
    private const int ReplaceExisting = 1;
    private const int WriteThrough = 8;
    private const int FileNotFound = 2;
    private const int PathNotFound = 3;
    private const int AccessDenied = 5;

    public static void Move(string from, string to, bool overwrite = false)
    {
        if (OperatingSystem.IsWindows())
            MoveOnWindows(from, to, overwrite);
        else
            Run(from, to, () => File.Move(from, to, overwrite));
    }

    public static void MoveFolder(string from, string to)
    {
        if (OperatingSystem.IsWindows())
            MoveOnWindows(from, to, overwrite: false);
        else
            Run(from, to, () => Directory.Move(from, to));
    }

    private static void Run(string from, string to, Action rename)
    {
        try
        {
            rename();
        }
        catch (IOException failure) when (failure.GetType() == typeof(IOException))
        {
            // Callers classify errors by their type and their code.
            throw new IOException($"cannot rename {from} to {to}: {failure.Message}", failure.HResult);
        }
    }

    // Windows caches metadata. MoveFileEx waits for the disk only with MOVEFILE_WRITE_THROUGH, which .NET does not pass.
    private static void MoveOnWindows(string from, string to, bool overwrite)
    {
        if (MoveFileEx(Extended(from), Extended(to), overwrite ? WriteThrough | ReplaceExisting : WriteThrough))
            return;
        int error = Marshal.GetLastPInvokeError();
        int result = Marshal.GetHRForLastWin32Error();
        string message = $"cannot rename {from} to {to}: {Marshal.GetPInvokeErrorMessage(error)}";
        throw error switch
        {
            FileNotFound => new FileNotFoundException(message, from),
            PathNotFound => new DirectoryNotFoundException(message),
            AccessDenied => new UnauthorizedAccessException(message),
            _ => new IOException(message, result),
        };
    }

    // Without the prefix, a path is limited to 260 characters.
    private static string Extended(string path) => Path.GetFullPath(path) switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] device => device,
        ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
        var local => $@"\\?\{local}",
    };

    [DllImport("kernel32", EntryPoint = "MoveFileExW", CharSet = CharSet.Unicode, SetLastError = true)]
    private static extern bool MoveFileEx(string from, string to, int flags);
}
