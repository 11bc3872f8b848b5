using System.Buffers.Binary;
using System.Security.Cryptography;
using Coordination.Storage.Disks;
using Coordination.Storage.OldFolders;

namespace Coordination.Storage.Segments;

/// <summary>The file <c>log.db</c>, which identifies a log and names the subfolder of its segments. It never changes, so one rename
/// replaces the whole log.</summary>
/// <remarks>It begins with the header of a SQLite file. Versions that kept the log in SQLite then reject it as a newer format. A
/// missing or foreign file would be damage to them, and a server of an ensemble would give up its data.</remarks>
/// <param name="Incarnation">The incarnation of the log.</param>
/// <param name="TicketKey">The key for session tickets.</param>
/// <param name="Salt">A random number that clients never see, from which the frames take their markers.</param>
/// <param name="Id">A random number that names the subfolder.</param>
internal sealed record LogFile(Guid Incarnation, byte[] TicketKey, long Salt, long Id)
{
    public const string Name = "log.db";
    public const int Version = 4;

    private const int Length = 172;

    /// <param name="incarnation">The incarnation of the log.</param>
    /// <param name="ticketKey">Null for a new one.</param>
    public static LogFile New(Guid incarnation, byte[]? ticketKey = null) =>
        new(incarnation, ticketKey ?? RandomNumberGenerator.GetBytes(IDataStore.TicketKeyLength), NewNumber(), NewNumber());

    /// <returns>Null if the file is the whole log of an old folder.</returns>
    /// <exception cref="DataFolderException">The file cannot be read, or belongs to another program or a newer version.</exception>
    /// <exception cref="LogCorruptException">The file is damaged.</exception>
    public static LogFile? Read(string path)
    {
        byte[] content = new byte[Length + 1];
        if (OldLogFormat.Format.CheckHeader(path, content, out int length) < Version)
            return null;
        using var fields = HashedRecord.Open(content.AsSpan(0, length), seed: 0)
            ?? throw new LogCorruptException($"{path} is damaged: it does not match its checksum");
        fields.ReadBytes(Sqlite.SqliteFormat.HeaderSize);
        return new LogFile(
            new Guid(fields.ReadBytes(16)), fields.ReadBytes(IDataStore.TicketKeyLength), fields.ReadInt64(), fields.ReadInt64());
    }

    /// <summary>Writes and flushes the file. The caller flushes its name.</summary>
    public void Write(string path)
    {
        using var file = PrivateFiles.Open(path, FileMode.Create);
        file.Write(HashedRecord.Create(seed: 0, fields =>
        {
            fields.Write(OldLogFormat.Format.CreateHeader(Version));
            fields.Write(Incarnation.ToByteArray());
            fields.Write(TicketKey);
            fields.Write(Salt);
            fields.Write(Id);
        }));
        DiskSync.Flush(file);
    }

    private static long NewNumber() => BinaryPrimitives.ReadInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(long)));
}
