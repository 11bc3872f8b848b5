using Coordination.Engine.ChangeStreams;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.ChangeStreams;

/// <summary>Writes the frames of an update watch, whose format is described in docs/internals/protocol.md.</summary>
internal static class UpdateFrame
{
    // An update of up to this length still fits the array of a full chunk.
    private const int MaxCopiedLength = 15 * 1024;
    // A frame with a Stat, without its path and its values.
    private const int FixedLength = 120;
    private const int Progress = 0;
    private const int HistoryLost = -1;

    /// <summary>Writes one update. Of a large one it writes only the header, so that all watches share its data.</summary>
    /// <param name="watch">The client's number of the watch.</param>
    /// <param name="isLast">Whether no more updates of the same zxid follow.</param>
    /// <returns>The rest of a large update; null for none.</returns>
    public static DeferredResponse? Write(JuteBuffer buffer, int watch, ZnodeUpdate update, bool isLast)
    {
        int start = ResponseFrame.Begin(buffer, ReservedXid.Update, update.Zxid, ErrorCode.Ok);
        if (update.Length > MaxCopiedLength)
            return new DeferredUpdate(watch, update, isLast);
        WriteBeforePath(buffer, watch, update, isLast);
        buffer.WriteRaw(update.Path);
        Write(buffer, update.Data);
        Write(buffer, update.Previous);
        WriteAfterData(buffer, update);
        ResponseFrame.End(buffer, start);
        return null;
    }

    public static int LengthOf(ZnodeUpdate update) => (int)(FixedLength + update.Length);

    /// <summary>Writes that all updates up to a zxid were sent.</summary>
    public static void WriteProgress(JuteBuffer buffer, int watch, long through) =>
        ResponseFrame.End(buffer, Begin(buffer, watch, through, Progress));

    /// <summary>Writes that updates up to a zxid are missing, and that later ones follow.</summary>
    public static void WriteHistoryLost(JuteBuffer buffer, int watch, long after) =>
        ResponseFrame.End(buffer, Begin(buffer, watch, after, HistoryLost));

    private static int Begin(JuteBuffer buffer, int watch, long zxid, int kind)
    {
        int start = ResponseFrame.Begin(buffer, ReservedXid.Update, zxid, ErrorCode.Ok);
        buffer.WriteInt(watch);
        buffer.WriteInt(kind);
        return start;
    }

    private static void WriteBeforePath(JuteBuffer buffer, int watch, ZnodeUpdate update, bool isLast)
    {
        buffer.WriteInt(watch);
        buffer.WriteInt((int)update.Kind);
        buffer.WriteBool(isLast);
        buffer.WriteLong(update.Time);
        buffer.WriteInt(update.Path.Length);
    }

    private static void WriteAfterData(JuteBuffer buffer, ZnodeUpdate update)
    {
        buffer.WriteBool(update.Stat is not null);
        update.Stat?.Write(buffer);
    }

    private static void Write(JuteBuffer buffer, KnownData data)
    {
        buffer.WriteBool(data.IsKnown);
        if (data.Bytes is { } bytes)
            buffer.WriteBuffer(bytes.Span);
        else
            buffer.WriteNullBuffer();
    }

    private sealed class DeferredUpdate(int watch, ZnodeUpdate update, bool isLast)
        : DeferredResponse(0, [new SharedValue(update.Path, null), .. ValuesOf(update.Data), .. ValuesOf(update.Previous)])
    {
        protected override List<ResponsePart> CreateParts() =>
        [
            BytesPart.Encode(buffer => WriteBeforePath(buffer, watch, update, isLast)), new BytesPart(update.Path),
            .. PartsOf(update.Data), .. PartsOf(update.Previous), BytesPart.Encode(buffer => WriteAfterData(buffer, update)),
        ];

        private static SharedValue[] ValuesOf(KnownData data) =>
            data.Bytes is { IsEmpty: false } bytes ? [new SharedValue(bytes, null)] : [];

        private static ResponsePart[] PartsOf(KnownData data) => data.Bytes is { } bytes
            ? [BytesPart.Encode(buffer => buffer.WriteBool(data.IsKnown)), .. BytesPart.WithLength(bytes)]
            : [BytesPart.Encode(buffer => Write(buffer, data))];
    }
}
