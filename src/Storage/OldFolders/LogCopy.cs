using Coordination.Engine;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;
using Coordination.Storage.Segments;

namespace Coordination.Storage.OldFolders;

/// <summary>One attempt to copy an old log into segments, from a position to its end. Each row is verified.</summary>
internal sealed class LogCopy(OldLog log, long first)
{
    private const int MaxFrameRows = 4096;
    private const int MaxFrameBytes = 1 << 20;

    public long First { get; } = first;

    /// <summary>The row that follows the last verified one.</summary>
    public long Next { get; private set; } = first;

    public long CopiedBytes { get; private set; }

    /// <summary>Estimates the room for a row. Each frame and each segment leaves a little unused.</summary>
    public static long MeasureRow(long length) => length + (length / 16) + Frame.EntryLength;

    public void WriteTo(string folder, LogFile file, LogOptions options)
    {
        var previous = log.ReadTailAt(First - 1) ?? throw LogErrors.Missing(log.Path, First - 1);
        using var rows = log.Read(previous, long.MaxValue, CancellationToken.None).GetEnumerator();
        var start = ReadRows(rows, maxRows: 1) is [var firstRow] ? new LogStart(previous, firstRow) : (LogStart?)null;
        string path = Path.Combine(PrivateFiles.CreateFolder(folder).FullName, LogFile.Name);
        var raft = log.ReadRaft();
        // The first versions kept the permit when they bootstrapped an ensemble.
        var state = new LogState(raft, log.AllowsFounding && raft is not { HasJoined: true });
        SegmentLog.Create(path, file, start, state, options);

        var copy = SegmentLog.Open(path, options);
        try
        {
            copy.TakeOver();
            while (ReadRows(rows, MaxFrameRows) is { Count: > 0 } frame)
            {
                copy.Replace(frame, copy.ReadTail(), raft: null);
                CopiedBytes += frame.Sum(static row => MeasureRow(row.Body.Length));
            }
            Invariant.Check(copy.ReadTail() == log.ReadTail(), "the copy of a log has another tail");
        }
        finally
        {
            copy.Close();
        }
    }

    private List<LogRow> ReadRows(IEnumerator<LogRow> rows, int maxRows)
    {
        var frame = new List<LogRow>();
        for (long bytes = 0; frame.Count < maxRows && bytes < MaxFrameBytes && rows.MoveNext(); bytes += rows.Current.Body.Length)
        {
            frame.Add(rows.Current);
            Next = rows.Current.Position + 1;
        }
        return frame;
    }
}
