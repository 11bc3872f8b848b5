using System.Text;
using Microsoft.Extensions.Logging;

namespace Coordination.ZooKeeperFrontend.Auditing;

/// <summary>The file that audit lines are appended to, each with the UTC time at which it was written.</summary>
/// <remarks>The file is opened for each write, so that logrotate can rename or delete it. Lines that cannot be written are lost,
/// which is logged.</remarks>
internal sealed partial class AuditFile(string path, TimeProvider time, ILogger<AuditFile> logger)
{
    /// <summary>Checks that the file can be written, and creates it if it is missing.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    /// <exception cref="UnauthorizedAccessException">The process may not write to the file.</exception>
    public static void Check(string path) => Open(path).Dispose();

    public void Write(IReadOnlyList<string> lines)
    {
        string now = time.GetUtcNow().ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", null);
        var text = new StringBuilder();
        foreach (string line in lines)
            text.Append(now).Append('\t').Append(line).Append('\n');
        try
        {
            using var file = Open(path);
            file.Write(Encoding.UTF8.GetBytes(text.ToString()));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogLost(e, path, lines.Count);
        }
    }

    // Only its owner may read a new file.
    private static FileStream Open(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return new FileStream(path, options);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot write to the audit file {Path}; {Count} lines are lost")]
    private partial void LogLost(Exception e, string path, int count);
}
