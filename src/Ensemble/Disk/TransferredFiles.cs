using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Protocol;
using Coordination.Storage;
using Coordination.Storage.Disks;
using Coordination.Storage.Segments;

namespace Coordination.Ensemble.Disk;

/// <summary>Writes the frames of a transfer to files, which are durable when a method returns.</summary>
/// <remarks>Each method calls <c>admit</c> with the bytes that it still needs, which throws if the disk lacks them.</remarks>
internal static class TransferredFiles
{
    // A single flush of the whole file would delay those of the log, and take longer than the sender waits.
    private const int ChunksPerFlush = 16;

    public static void ReceiveFile(TransferConnection connection, string path, long length, Action<long> admit)
    {
        using var file = PrivateFiles.Open(path, FileMode.CreateNew);
        for (int chunks = 1; file.Position < length; chunks++)
        {
            admit(length - file.Position);
            file.Write(connection.Read());
            if (chunks % ChunksPerFlush == 0)
                DiskSync.Flush(file);
        }
        DiskSync.Flush(file);
    }

    public static ReceivedCheckpoint ReceiveLog(
        TransferConnection connection, TransferHeader header, string path, Action<long> admit)
    {
        var rows = ReadRows(connection, header.Start, out var state);
        if (rows.Count == 0)
            throw new MalformedRecordException("the transfer contains no row");
        admit(MeasureRoom(rows));
        var file = LogFile.New(header.Incarnation, header.TicketKey);
        SegmentLog.Create(Path.Combine(path, LogFile.Name), file, new LogStart(header.Start, rows[0]));
        var tail = rows[0].AsTail();
        rows.RemoveAt(0);
        ReceivedFolder.Write(path, received =>
        {
            while (state is null)
            {
                admit(MeasureRoom(rows));
                received.SegmentLog.Replace(rows, tail, raft: null);
                tail = rows.Count > 0 ? rows[^1].AsTail() : tail;
                rows = ReadRows(connection, tail, out state);
            }
        });
        return new ReceivedCheckpoint(tail, state!, path);
    }

    private static long MeasureRoom(List<LogRow> rows) => FrameWriter.Measure(rows, stateLength: 0);

    /// <summary>Reads a frame with rows, or the last one, which has the state.</summary>
    private static List<LogRow> ReadRows(TransferConnection connection, LogTail tail, out EnsembleState? state)
    {
        var body = new JuteReader(connection.Read());
        state = body.ReadBool() ? null : EnsembleJson.Decode<EnsembleState>(body.Take(body.Remaining));
        var rows = new List<LogRow>();
        while (body.Remaining > 0)
            rows.Add(MessageCodec.ReadRow(ref body, rows.Count > 0 ? rows[^1].AsTail() : tail));
        return rows;
    }
}
