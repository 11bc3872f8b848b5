using Coordination.Migration.Files;

namespace Coordination.Tool;

/// <summary>Opens files and folders, with errors that name the cause and what the user has named.</summary>
internal static class LocalFiles
{
    /// <summary>Opens a file for reading.</summary>
    /// <exception cref="ToolException">That is not possible.</exception>
    public static FileStream OpenRead(string file) => Try($"cannot read {file}", () => Directory.Exists(file)
        ? throw new IOException("it is a folder") : new FileStream(file, FileMode.Open, FileAccess.Read));

    /// <summary>Creates a temporary folder that only the user can read.</summary>
    /// <exception cref="ToolException">That is not possible.</exception>
    public static string CreateTemporaryFolder(string prefix) =>
        InTemporaryFolder(() => Directory.CreateTempSubdirectory(prefix).FullName);

    /// <summary>Creates a file that only the user can read, and that disappears with the process.</summary>
    /// <exception cref="ToolException">That is not possible.</exception>
    public static FileStream CreateTemporaryFile() => InTemporaryFolder(TemporaryFile.Create);

    /// <summary>Runs an operation on a file.</summary>
    /// <param name="failure">The beginning of the error message.</param>
    /// <param name="operation">The operation.</param>
    /// <exception cref="ToolException">The operation has failed.</exception>
    public static T Try<T>(string failure, Func<T> operation)
    {
        try
        {
            return operation();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            string cause = exception switch
            {
                FileNotFoundException or DirectoryNotFoundException => "no such file or folder",
                UnauthorizedAccessException => "permission denied",
                _ => exception.Message,
            };
            throw new ToolException(ExitCode.Failure, $"{failure}: {cause}");
        }
    }

    private static T InTemporaryFolder<T>(Func<T> create) =>
        Try($"cannot use the temporary folder {Path.GetTempPath()} ({(OperatingSystem.IsWindows() ? "TMP" : "TMPDIR")})", create);
}
