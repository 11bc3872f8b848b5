using Coordination.Storage.Folders;
using Coordination.Storage.Segments;

namespace Coordination.Storage.Tests.Segments;

/// <summary>A log with small segments, and the rows that it must have.</summary>
public abstract class SegmentLogTest : IDisposable
{
    private readonly TempFolder _temp = new();
    private readonly Random _content = new(1);

    private protected SegmentLogTest()
    {
        Root = Directory.CreateDirectory(_temp.File("data")).FullName;
        Log = TestLog.Create(LogPath, TestLog.SmallSegments);
    }

    private protected string Root { get; }

    private protected string LogPath => Path.Combine(Root, LogFile.Name);

    private protected SegmentLog Log { get; private set; }

    /// <summary>All rows from position 1 on, including the trimmed ones.</summary>
    private protected List<LogRow> Rows { get; } = [];

    private protected LogTail Tail => Rows.LastOrDefault().AsTail();

    public void Dispose()
    {
        Log.Close();
        _temp.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns a new folder with the present files. They are those that a kill would leave.</summary>
    private protected string Copy(string? folder = null)
    {
        string copy = _temp.File($"{Guid.NewGuid():n}");
        DataFiles.Copy(folder ?? Root, copy);
        return copy;
    }

    private protected static SegmentLog OpenCopy(string copy) =>
        TestLog.Open(Path.Combine(copy, LogFile.Name), TestLog.SmallSegments);

    private protected static List<LogRow> ReadAll(SegmentLog log) =>
        [.. log.Read(log.ReadLastTrimmed(), long.MaxValue, default, verifiesChain: true)];

    private protected void Reopen()
    {
        Log.Close();
        Log = TestLog.Open(LogPath, TestLog.SmallSegments);
    }

    /// <summary>Writes one frame with rows of these lengths.</summary>
    private protected void Append(int[] lengths, RaftRow? raft = null)
    {
        var previous = Tail;
        foreach (int length in lengths)
        {
            byte[] body = new byte[length];
            _content.NextBytes(body);
            Rows.Add(LogRows.After(Tail, body));
        }
        Log.Replace(Rows[^lengths.Length..], previous, raft);
    }

    private protected void AppendFrames(int count, int length = 3000)
    {
        for (int i = 0; i < count; i++)
            Append([length]);
    }

    private protected void Truncate(int removed, int[] lengths, RaftRow? raft = null)
    {
        Rows.RemoveRange(Rows.Count - removed, removed);
        Append(lengths, raft);
    }

    private protected void AssertRows(SegmentLog log) =>
        Assert.Equal(Rows[(int)log.ReadLastTrimmed().Position..].Describe(), ReadAll(log).Describe());
}
