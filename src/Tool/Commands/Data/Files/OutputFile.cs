using Coordination.Storage.Disks;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>A file that gets its name only when it is complete.</summary>
internal sealed class OutputFile : IDisposable
{
    /// <summary>In place of a name: standard output.</summary>
    public const string StandardOutput = "-";

    private const UnixFileMode NewMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private readonly string _path;
    private readonly string? _temporary;

    /// <param name="path">The name.</param>
    /// <param name="create">Creates the temporary file; null for an ordinary one.</param>
    public OutputFile(string path, Func<string, FileStreamOptions, FileStream>? create = null)
    {
        _path = path;
        if (path == StandardOutput)
        {
            Stream = Output.StandardOutput.OpenBytes();
            return;
        }
        if (Directory.Exists(path))
            throw new ToolException(ExitCode.Usage, $"{path} is a directory");
        bool isLink = new FileInfo(path).LinkTarget is not null;
        _path = Path.GetFullPath(isLink ? File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName : path);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (File.Exists(path))
        {
            var old = LocalFiles.Try($"cannot write {path}", () => new FileStream(path, FileMode.Open, FileAccess.Write));
            if (IsDevice(old))
            {
                Stream = old;
                return;
            }
            old.Dispose();
            HasOldFile = true;
        }
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = HasOldFile ? File.GetUnixFileMode(path) : NewMode;
        TemporaryFiles.DeleteAbandoned(_path);
        _temporary = TemporaryFiles.NewPath(_path);
        Stream = LocalFiles.Try(
            $"cannot create {path} in {Path.GetDirectoryName(_path)}",
            () => create?.Invoke(_temporary, options) ?? new FileStream(_temporary, options));
    }

    /// <summary>Whether <see cref="Complete"/> replaces a file.</summary>
    public bool HasOldFile { get; }

    public Stream Stream { get; }

    /// <summary>What a signal leaves.</summary>
    public string InterruptionMessage =>
        _temporary is null ? "interrupted; the output is incomplete"
        : HasOldFile ? $"interrupted; {_path} is unchanged"
        : $"interrupted; {_path} was not written";

    /// <summary>Replaces the file of this name.</summary>
    public void Complete()
    {
        if (_temporary is null)
        {
            Stream.Flush();
            return;
        }
        DiskSync.Flush((FileStream)Stream);
        Stream.Dispose();
        // The umask does not apply to a file that exists.
        if (!OperatingSystem.IsWindows() && HasOldFile)
            File.SetUnixFileMode(_temporary, File.GetUnixFileMode(_path));
        DiskRename.Move(_temporary, _path, overwrite: true);
        DiskSync.FlushFolder(Path.GetDirectoryName(_path)!);
    }

    /// <summary>Deletes an incomplete file.</summary>
    public void Dispose()
    {
        try
        {
            // This writes the buffer, which can fail again.
            Stream.Dispose();
        }
        finally
        {
            if (_temporary is not null)
                File.Delete(_temporary);
        }
    }

    // A file cannot replace a pipe or a device. Some devices, such as /dev/null, can seek, but all of them are empty.
    private bool IsDevice(FileStream file) =>
        !file.CanSeek || (file.Length == 0 && _path.Split('/') is ["", "dev", not "shm", ..]);
}
