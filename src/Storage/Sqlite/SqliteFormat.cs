using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Text;

namespace Coordination.Storage.Sqlite;

/// <summary>The application id, the version and the tables of a SQLite file.</summary>
internal sealed class SqliteFormat
{
    public const int HeaderSize = 100;

    private const int ChangeCounterOffset = 24;
    private const int PagesOffset = 28;
    private const int PagesValidForOffset = 92;
    private const int UserVersionOffset = 60;
    private const int ApplicationIdOffset = 68;

    /// <summary>The purpose of the file, for messages.</summary>
    public required string Purpose { get; init; }

    public required int ApplicationId { get; init; }

    /// <summary>The version, from 1. It is the user version in SQLite's header.</summary>
    public required int Version { get; init; }

    /// <summary>The highest version that is accepted. Those above <see cref="Version"/> keep these tables.</summary>
    public int MaxVersion
    {
        get => Math.Max(field, Version);
        init;
    }

    /// <summary>The CREATE statements by table name.</summary>
    public required IReadOnlyDictionary<string, string> Tables { get; init; }

    /// <summary>Tables that were added without a new version, and are created if they are missing. Earlier versions ignore them, so
    /// they contain nothing that those versions need, unless the log has a format level that they do not support.</summary>
    public IReadOnlyDictionary<string, string> Additions { get; init; } = FrozenDictionary<string, string>.Empty;

    /// <summary>The previous format, which is also accepted; null if there is none.</summary>
    public SqliteFormat? Previous { get; init; }

    private static ReadOnlySpan<byte> Signature => "SQLite format 3\0"u8;

    public static int VersionOf(SqliteDatabase database) => int.Parse(database.QueryText("PRAGMA user_version")!);

    /// <summary>Creates the tables in a new file, and sets its application id and version.</summary>
    public void Create(SqliteDatabase database)
    {
        database.Execute($"PRAGMA application_id = {ApplicationId}");
        database.Execute($"PRAGMA user_version = {Version}");
        foreach (string sql in Tables.Values.Concat(Additions.Values))
            database.Execute(AsStored(sql));
    }

    /// <summary>Creates missing <see cref="Additions"/> in a checked file.</summary>
    public void Complete(SqliteDatabase database)
    {
        foreach (var (name, sql) in Additions)
        {
            if (ReadTableDefinition(database, name).Length == 0)
                database.Execute(AsStored(sql));
        }
    }

    /// <summary>Opens and checks a file of which nothing changes, not even when it is closed: after a crash, only a silo may copy
    /// the WAL into it.</summary>
    public SqliteDatabase OpenUnchanged(string path)
    {
        CheckHeader(path);
        var database = SqliteDatabase.Open(path, SqliteAccess.Read, cacheKilobytes: 1024);
        try
        {
            database.KeepWalOnClose();
            Check(database);
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    /// <summary>Checks the application id, the version and the length of a file before SQLite opens it.</summary>
    /// <exception cref="DataFolderException">The file belongs to another program or a newer version.</exception>
    /// <exception cref="LogCorruptException">The file is truncated.</exception>
    public void CheckHeader(string path) => CheckHeader(path, stackalloc byte[HeaderSize], out _);

    /// <summary>Like <see cref="CheckHeader(string)"/>, and fills a buffer with the beginning of the file.</summary>
    /// <returns>The version.</returns>
    public int CheckHeader(string path, Span<byte> header, out int length)
    {
        long fileLength;
        try
        {
            using var file = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
            length = file.ReadAtLeast(header, header.Length, throwOnEndOfStream: false);
            fileLength = file.Length;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"{path} cannot be read: {failure.Message}", failure)
            {
                IsReadError = failure.HResult == DiskDamage.InputOutputError,
            };
        }
        if (length < HeaderSize || !header.StartsWith(Signature))
            throw new DataFolderException($"{path} is not {Purpose}: its header is missing or damaged") { MayBeDamage = true };
        int version = BinaryPrimitives.ReadInt32BigEndian(header[UserVersionOffset..]);
        CheckVersion(path, BinaryPrimitives.ReadInt32BigEndian(header[ApplicationIdOffset..]), version);
        CheckLength(path, header, fileLength);
        return version;
    }

    /// <summary>Returns a header that has only what <see cref="CheckHeader(string)"/> needs.</summary>
    public byte[] CreateHeader(int version)
    {
        byte[] header = new byte[HeaderSize];
        Signature.CopyTo(header);
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(UserVersionOffset), version);
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(ApplicationIdOffset), ApplicationId);
        return header;
    }

    /// <summary>Checks the application id, the version and the tables of an open file.</summary>
    /// <exception cref="DataFolderException">The file belongs to another program or a newer version.</exception>
    /// <exception cref="LogCorruptException">The tables do not match the format.</exception>
    public void Check(SqliteDatabase database)
    {
        int version = VersionOf(database);
        CheckVersion(database.Path, int.Parse(database.QueryText("PRAGMA application_id")!), version);
        var format = this;
        while (format.Version > version && format.Previous is { } previous)
            format = previous;
        format.CheckTables(database);
    }

    private void CheckTables(SqliteDatabase database)
    {
        foreach (var (name, sql) in Tables.Concat(Additions))
        {
            // The text must be the same: a damaged name or type could read as an empty log.
            string stored = ReadTableDefinition(database, name);
            if (stored != AsStored(sql) && (stored.Length > 0 || !Additions.ContainsKey(name)))
                throw new LogCorruptException($"{database.Path}: the table {name} is missing or has a wrong definition");
        }
    }

    // With a WAL, the file can be shorter: a killed process may not have copied all of the WAL.
    private static void CheckLength(string path, ReadOnlySpan<byte> header, long length)
    {
        if (!header.Slice(ChangeCounterOffset, 4).SequenceEqual(header.Slice(PagesValidForOffset, 4))
            || new FileInfo(path + "-wal") is { Exists: true, Length: > 0 })
        {
            return;
        }
        long expected = (long)BinaryPrimitives.ReadUInt32BigEndian(header[PagesOffset..]) * SqliteDatabase.PageSize;
        if (length < expected)
            throw new LogCorruptException($"{path} is damaged: it is truncated to {length} of {expected} bytes");
    }

    // Empty if there is no such table.
    private static string ReadTableDefinition(SqliteDatabase database, string name)
    {
        using var find = database.Prepare("SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?1");
        find.BindText(1, Encoding.UTF8.GetBytes(name));
        return find.Step() ? Encoding.UTF8.GetString(find.Bytes(0)) : "";
    }

    // Independent of the line endings of the source file.
    private static string AsStored(string sql) => sql.ReplaceLineEndings("\n");

    private void CheckVersion(string path, int applicationId, int version)
    {
        if (applicationId != ApplicationId)
            throw new DataFolderException($"{path} is not {Purpose}: it belongs to another program") { MayBeDamage = true };
        if (version > MaxVersion)
        {
            throw new DataFolderException(
                $"{path} has format {version} of a newer version; this version supports formats up to {MaxVersion}");
        }
        if (version < 1)
            throw new DataFolderException($"{path} has the unknown format {version}") { MayBeDamage = true };
    }
}
