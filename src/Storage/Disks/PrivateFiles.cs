namespace Coordination.Storage.Disks;

/// <summary>Creates files and folders that only their owner and its group can read, because they contain all znodes regardless of
/// ACLs. The umask still applies, and existing ones keep their modes.</summary>
internal static class PrivateFiles
{
    private const UnixFileMode ForFile = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
    private const UnixFileMode ForFolder = ForFile | UnixFileMode.UserExecute | UnixFileMode.GroupExecute;

    /// <summary>Creates a folder, unless it exists. Missing parents get the default mode.</summary>
    public static DirectoryInfo CreateFolder(string path) =>
        OperatingSystem.IsWindows() ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, ForFolder);

    /// <summary>Opens a file without a buffer, in a mode that can create it.</summary>
    public static FileStream Open(string path, FileMode mode, FileShare share = FileShare.None) =>
        new(path, OptionsOf(mode, share));

    /// <summary>The options of <see cref="Open"/>.</summary>
    public static FileStreamOptions OptionsOf(FileMode mode, FileShare share)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.ReadWrite, Share = share, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = ForFile;
        return options;
    }

    /// <summary>Gives a file the mode of another, which an operator may have changed.</summary>
    public static void CopyMode(string from, string to)
    {
        // Some file systems have one mode for all files, and reject any change.
        if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(from) != File.GetUnixFileMode(to))
            File.SetUnixFileMode(to, File.GetUnixFileMode(from));
    }

    /// <summary>Closes a folder to the group, if an operator has closed a file with the same data.</summary>
    public static void LimitFolder(string folder, string file)
    {
        if (!OperatingSystem.IsWindows() && !File.GetUnixFileMode(file).HasFlag(UnixFileMode.GroupRead)
            && File.GetUnixFileMode(folder).HasFlag(UnixFileMode.GroupRead))
        {
            File.SetUnixFileMode(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    /// <summary>Creates an empty file, unless it exists.</summary>
    public static void CreateEmpty(string path)
    {
        // Closing an existing file would release the locks that SQLite has on it in this process.
        if (!File.Exists(path))
            Open(path, FileMode.CreateNew).Dispose();
    }
}
