namespace Coordination.Storage.Disks;

/// <summary>Classifies the errors of files. On Unix, the code of an <see cref="IOException"/> is the errno.</summary>
internal static class FileErrors
{
    private const int Windows = unchecked((int)0x80070000);

    // ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL and ERROR_DISK_QUOTA_EXCEEDED; ENOSPC and EDQUOT.
    public static bool IsDiskFull(Exception failure) =>
        failure is IOException { HResult: (Windows | 39) or (Windows | 112) or (Windows | 1295) or 28 }
        || (failure is IOException && failure.HResult == (OperatingSystem.IsLinux() ? 122 : 69));

    /// <summary>Whether rights or descriptors are lacking, or another program locks the file. The disk has not failed.</summary>
    // ERROR_TOO_MANY_OPEN_FILES, ERROR_SHARING_VIOLATION and ERROR_LOCK_VIOLATION; ENFILE, EMFILE and EWOULDBLOCK.
    public static bool IsInaccessible(Exception failure) =>
        failure is UnauthorizedAccessException
            or IOException { HResult: (Windows | 4) or (Windows | 32) or (Windows | 33) or 23 or 24 }
        || (failure is IOException && failure.HResult == (OperatingSystem.IsLinux() ? 11 : 35));

    // ERROR_WRITE_PROTECT; EROFS.
    public static bool IsReadOnly(Exception failure) => failure is IOException { HResult: (Windows | 19) or 30 };

    public static LogCorruptException OfRead(string path, Exception failure) =>
        new($"{path} cannot be read: {failure.Message}", failure) { IsReadError = true };

    public static Exception OfWrite(string path, Exception failure) => IsDiskFull(failure)
        ? new LogUnavailableException($"{path} cannot be written: {failure.Message}") { IsDiskFull = true }
        : new LogCorruptException($"{path} cannot be written: {failure.Message}") { IsSystemFailure = true };

    public static LogCorruptException OfFlush(IOException failure) =>
        new($"the log can no longer be written: {failure.Message}") { IsSystemFailure = true };
}
