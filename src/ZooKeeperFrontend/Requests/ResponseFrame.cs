using System.Buffers.Binary;
using Coordination.Engine.Watches;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>Writes the frames that all responses and events consist of: length, reply header, record.</summary>
internal static class ResponseFrame
{
    private const int LengthSize = 4;
    private const int ErrorOffset = LengthSize + 4 + 8;
    private const int SyncConnected = 3;

    /// <summary>Begins a frame whose length is not known yet.</summary>
    /// <returns>The position of the frame, for <see cref="End"/>.</returns>
    public static int Begin(JuteBuffer buffer, int xid, long zxid, ErrorCode error)
    {
        int start = buffer.Length;
        buffer.WriteInt(0);
        new ReplyHeader(xid, zxid, error).Write(buffer);
        return start;
    }

    /// <summary>Sets the length of a frame once its record is written.</summary>
    public static void End(JuteBuffer buffer, int start) => buffer.WriteIntAt(start, buffer.Length - start - LengthSize);

    /// <summary>Sets the length of the frame whose header is at the end of the buffer, and whose record follows later.</summary>
    public static void EndAfterHeader(JuteBuffer buffer, int recordLength) => buffer.WriteIntAt(
        buffer.Length - ReplyHeader.EncodedLength - LengthSize, checked(ReplyHeader.EncodedLength + recordLength));

    public static ErrorCode ErrorAt(JuteBuffer buffer, int start) =>
        (ErrorCode)BinaryPrimitives.ReadInt32BigEndian(buffer.WrittenSpan[(start + ErrorOffset)..]);

    /// <summary>Writes a response without a record.</summary>
    public static void Write(JuteBuffer buffer, int xid, long zxid, ErrorCode error)
    {
        buffer.WriteInt(ReplyHeader.EncodedLength);
        new ReplyHeader(xid, zxid, error).Write(buffer);
    }

    public static void WriteInt(JuteBuffer buffer, int xid, long zxid, int value)
    {
        buffer.WriteInt(ReplyHeader.EncodedLength + sizeof(int));
        new ReplyHeader(xid, zxid, ErrorCode.Ok).Write(buffer);
        buffer.WriteInt(value);
    }

    /// <summary>Writes a response that repeats the path of its request.</summary>
    public static void WritePath(JuteBuffer buffer, int xid, long zxid, ref JuteReader path)
    {
        var bytes = path.ReadUtf8(out bool isNull);
        buffer.WriteInt(ReplyHeader.EncodedLength + 4 + bytes.Length);
        new ReplyHeader(xid, zxid, ErrorCode.Ok).Write(buffer);
        if (isNull)
            buffer.WriteNullBuffer();
        else
            buffer.WriteBuffer(bytes);
    }

    public static int LengthOf(in WatchEvent watchEvent) =>
        LengthSize + ReplyHeader.EncodedLength + (3 * sizeof(int)) + watchEvent.Path.Length;

    public static void WriteEvent(JuteBuffer buffer, in WatchEvent watchEvent)
    {
        int start = Begin(buffer, ReservedXid.Notification, watchEvent.Zxid, ErrorCode.Ok);
        buffer.WriteInt((int)watchEvent.Type);
        buffer.WriteInt(SyncConnected);
        buffer.WriteBuffer(watchEvent.Path);
        End(buffer, start);
    }
}
