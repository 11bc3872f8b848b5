namespace Coordination.Storage;

/// <summary>The data folder cannot be used: it belongs to another program or a newer version, another process uses it, or it is
/// not writable. The message is for the operator.</summary>
internal sealed class DataFolderException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether damage can be the cause, if the folder is known to have been usable.</summary>
    public bool MayBeDamage { get; init; }

    /// <inheritdoc cref="LogCorruptException.IsReadError"/>
    public bool IsReadError { get; init; }
}

/// <summary>The database cannot be used: it is unreachable, it has tables of another program or a newer version, or it can lose
/// committed writes. Nothing was changed in it. The message is for the operator.</summary>
internal sealed class DatabaseException(string message, Exception? innerException = null) : Exception(message, innerException);

/// <summary>The log or the checkpoint is damaged, or an I/O error makes its content uncertain. The silo must stop and leave the
/// data as it is.</summary>
internal sealed class LogCorruptException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether the operating system has failed, such as a write or a flush, so that other files would not help.</summary>
    public bool IsSystemFailure { get; init; }

    /// <summary>The row of the log that is damaged or missing; 0 for another cause.</summary>
    public long Position { get; init; }

    /// <summary>Whether the operating system has failed a read. The content is unknown then, and may be intact.</summary>
    public bool IsReadError { get; init; }
}

internal static class DiskDamage
{
    /// <summary>The <see cref="Exception.HResult"/> of EIO.</summary>
    public const int InputOutputError = 5;

    /// <summary>Whether a file cannot be read. That is no proof of damage, because the error may pass.</summary>
    public static bool IsReadError(Exception failure) =>
        failure is LogCorruptException { IsReadError: true } or DataFolderException { IsReadError: true }
        || (failure.InnerException is { } inner && IsReadError(inner));

    /// <summary>Whether a file has wrong content, so that only a copy from another server is a remedy.</summary>
    public static bool IsCauseOf(Exception failure) => failure switch
    {
        _ when IsReadError(failure) => false,
        DataFolderException folder => folder.MayBeDamage,
        LogCorruptException { IsSystemFailure: true } or LogCorruptException { InnerException: ObjectDisposedException } => false,
        // The engine rejects content that contradicts itself with these. Malformed content with a valid checksum is not damage,
        // but the format of a later version.
        LogCorruptException { InnerException: null or KeyNotFoundException or ArgumentException or InvalidOperationException } =>
            true,
        LogCorruptException { InnerException: { } inner } => IsCauseOf(inner),
        _ => false,
    };
}

/// <summary>The log no longer contains the rows that the caller has applied, for example because the database was restored from a
/// backup. The caller must load the state again.</summary>
internal sealed class LogHistoryChangedException(string message, Exception? innerException = null) : Exception(message, innerException);

/// <summary>An append has an unknown outcome. The caller must append the same row again to find out.</summary>
internal sealed class LogOutcomeUnknownException(string message, Exception? innerException = null) : Exception(message, innerException);

/// <summary>The log or the checkpoint is unavailable: the disk is full, or the database cannot be reached. Nothing was changed, and
/// a retry may succeed.</summary>
internal sealed class LogUnavailableException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether the disk of a data folder is full, or its quota is exceeded.</summary>
    public bool IsDiskFull { get; init; }
}
