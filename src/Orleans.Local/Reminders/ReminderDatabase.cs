using System.Buffers.Binary;
using Coordination.Storage.Sqlite.Native;
using Orleans.Runtime;

namespace Orleans.Reminders;

/// <summary>Checks the file that stores the reminders.</summary>
public static class ReminderDatabase
{
    internal const int FormatVersion = 1;

    private const int HeaderSize = 100;
    private const int UserVersionOffset = 60;

    /// <summary>
    /// Checks a file, if it exists, without changing it or the files that SQLite keeps beside it. The write-ahead log of a
    /// process that was killed is not checked.
    /// </summary>
    /// <param name="path">The file.</param>
    /// <exception cref="OrleansConfigurationException">It is not a reminder file, is damaged, or has a later format.</exception>
    public static void Check(string path)
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 }) return;
        try
        {
            CheckHeader(path);
            if (new FileInfo(path + "-wal") is not { Exists: true, Length: > 0 }) CheckPages(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, failure);
        }
    }

    internal static void CheckFormat(string path, long found)
    {
        if (found > FormatVersion)
        {
            throw new OrleansConfigurationException(
                $"The reminders in {path} have format {found}. This version supports formats up to {FormatVersion}.");
        }
    }

    internal static OrleansConfigurationException Unusable(string path, Exception failure) => new(
        $"{path} is not a reminder file, or is damaged: {failure.Message} Move it away to start without reminders.",
        failure);

    private static void CheckHeader(string path)
    {
        Span<byte> header = stackalloc byte[HeaderSize];
        using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        int length = file.ReadAtLeast(header, HeaderSize, throwOnEndOfStream: false);
        if (length < HeaderSize || !header.StartsWith("SQLite format 3\0"u8)) throw new IOException("It is not a SQLite file.");
        CheckFormat(path, BinaryPrimitives.ReadInt32BigEndian(header[UserVersionOffset..]));
    }

    private static void CheckPages(string path)
    {
        using var connection = SqliteConnection.OpenImmutable(path);
        List<string?> findings = connection.Query("pragma quick_check(1)", static row => SqliteApi.ColumnText(row, 0));
        if (findings is [string found and not "ok", ..])
            throw new IOException($"{found.ReplaceLineEndings(" ")}.");
    }
}
