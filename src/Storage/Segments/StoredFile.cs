using Coordination.Storage.Disks;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Storage.Segments;

/// <summary>An open file of a log. It reports errors with the exceptions of the storage, and is thread-safe.</summary>
internal sealed class StoredFile(FileStream stream) : IDisposable
{
    // Commands read beside the silo, which renames and deletes files meanwhile.
    private const FileShare Sharing = FileShare.ReadWrite | FileShare.Delete;

    // One page. After larger writes, Linux caches the file in larger units, which each later small write makes dirty as a whole.
    private static readonly byte[] s_zeros = new byte[4096];

    private readonly SafeFileHandle _handle = stream.SafeFileHandle;

    public string Path => stream.Name;

    /// <summary>Creates a file with allocated blocks, if the file system supports that.</summary>
    /// <exception cref="IOException">The file exists, or cannot be created.</exception>
    public static StoredFile Create(string path, long allocatedBytes = 0)
    {
        var options = PrivateFiles.OptionsOf(FileMode.CreateNew, Sharing);
        options.PreallocationSize = allocatedBytes;
        return new StoredFile(new FileStream(path, options));
    }

    /// <returns>Null if the file is missing.</returns>
    public static StoredFile? Open(string path, FileAccess access)
    {
        try
        {
            return new StoredFile(new FileStream(path, FileMode.Open, access, Sharing, bufferSize: 0));
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw FileErrors.IsInaccessible(failure) || FileErrors.IsReadOnly(failure)
                ? new DataFolderException($"{path} cannot be opened: {failure.Message}", failure)
                : FileErrors.OfRead(path, failure);
        }
    }

    public long ReadLength() => RandomAccess.GetLength(_handle);

    /// <returns>The number of bytes, which is less only at the end of the file. It is 0 if a trim has closed the file.</returns>
    public int Read(Span<byte> bytes, long offset)
    {
        try
        {
            int done = 0;
            while (done < bytes.Length && RandomAccess.Read(_handle, bytes[done..], offset + done) is > 0 and var read)
                done += read;
            return done;
        }
        catch (ObjectDisposedException)
        {
            return 0;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw FileErrors.OfRead(Path, failure);
        }
    }

    /// <exception cref="LogUnavailableException">The disk is full. A part can have been written.</exception>
    /// <exception cref="LogCorruptException">The disk has failed.</exception>
    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> parts, long offset)
    {
        try
        {
            RandomAccess.Write(_handle, parts, offset);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            throw FileErrors.OfWrite(Path, failure);
        }
    }

    /// <inheritdoc cref="Write" path="/exception"/>
    public void WriteZeros(long start, long end)
    {
        for (long offset = start; offset < end; offset += s_zeros.Length)
            Write([s_zeros.AsMemory(0, (int)Math.Min(s_zeros.Length, end - offset))], offset);
    }

    /// <exception cref="IOException">The length is unchanged.</exception>
    public void SetLength(long length) => RandomAccess.SetLength(_handle, length);

    /// <exception cref="LogCorruptException">The content is uncertain.</exception>
    public void Flush()
    {
        try
        {
            DiskSync.FlushData(_handle, Path);
        }
        catch (IOException failure)
        {
            throw FileErrors.OfFlush(failure);
        }
    }

    public void Dispose() => stream.Dispose();
}
