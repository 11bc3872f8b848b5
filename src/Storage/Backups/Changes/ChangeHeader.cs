using System.Buffers.Binary;
using System.IO.Hashing;
using Coordination.Protocol;

namespace Coordination.Storage.Backups.Changes;

/// <summary>The beginning of a change file, which docs/internals/storage-format.md describes.</summary>
/// <param name="From">The log before the first row of the file.</param>
/// <param name="To">The log after its last row.</param>
/// <param name="Time">The time of its last entry.</param>
/// <param name="RowsHash">The hash of the last row, which includes those of all earlier ones.</param>
internal sealed record ChangeHeader(LogTail From, LogTail To, DateTimeOffset Time, long RowsHash)
{
    public const string Suffix = ".changes";
    public const int Length = 100;

    /// <summary>The bytes before the body of a row: its length, the first zxid, and the tail after the row.</summary>
    public const int RowPrefixLength = 44;

    private const int Version = 1;

    private static ReadOnlySpan<byte> Magic => "CoChange"u8;

    // The checksums of the log cannot protect the file: they include the passwords of sessions, which it lacks.
    public static long Hash(ReadOnlySpan<byte> bytes, long previous = 0) => (long)XxHash3.HashToUInt64(bytes, previous);

    public static void Write(JuteBuffer buffer, LogTail tail)
    {
        buffer.WriteLong(tail.Position);
        buffer.WriteLong(tail.LastZxid);
        BinaryPrimitives.WriteUInt128BigEndian(buffer.Append(LogChecksum.Size), tail.Checksum);
    }

    public static LogTail ReadTail(ref JuteReader record) =>
        new(record.ReadLong(), record.ReadLong(), BinaryPrimitives.ReadUInt128BigEndian(record.Take(LogChecksum.Size)));

    /// <exception cref="InvalidBackupException">The bytes are damaged, or are something else.</exception>
    public static ChangeHeader Parse(ReadOnlySpan<byte> bytes, string name)
    {
        var record = new JuteReader(bytes);
        if (!record.TryTake(Magic))
            throw new InvalidBackupException($"{name} is not a change file of a coordination service");
        if (record.ReadInt() is not Version and var version)
            throw new InvalidBackupException($"{name} has version {version} of the format; this program supports {Version}");
        var from = ReadTail(ref record);
        var to = ReadTail(ref record);
        long time = record.ReadLong();
        long rowsHash = record.ReadLong();
        long hash = record.ReadLong();
        bool isPossible = from.Position < to.Position && time >= 0 && time <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
        return isPossible && hash == Hash(bytes[..^sizeof(long)])
            ? new ChangeHeader(from, to, DateTimeOffset.FromUnixTimeMilliseconds(time), rowsHash)
            : throw new InvalidBackupException($"{name} is damaged: its header does not match its checksum");
    }

    public void WriteTo(Stream destination)
    {
        using var buffer = new JuteBuffer();
        buffer.WriteRaw(Magic);
        buffer.WriteInt(Version);
        Write(buffer, From);
        Write(buffer, To);
        buffer.WriteLong(Time.ToUnixTimeMilliseconds());
        buffer.WriteLong(RowsHash);
        buffer.WriteLong(Hash(buffer.WrittenSpan));
        destination.Write(buffer.WrittenSpan);
    }
}
