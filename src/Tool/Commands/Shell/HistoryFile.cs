namespace Coordination.Tool.Commands.Shell;

/// <summary>The file with the lines of earlier shells.</summary>
internal static class HistoryFile
{
    /// <summary>Creates the file, which only the user can read, if it is missing.</summary>
    /// <returns>Its path; null if it cannot be written.</returns>
    public static string? Prepare()
    {
        string data = Environment.GetFolderPath(
            Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        if (data.Length == 0)
            return null;
        string file = Path.Combine(data, "coordination", "history");
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            using var _ = new FileStream(file, options);
            return file;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
