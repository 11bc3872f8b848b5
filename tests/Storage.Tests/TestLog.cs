using Coordination.Storage.Segments;

namespace Coordination.Storage.Tests;

/// <summary>Opens a log without a data folder.</summary>
internal static class TestLog
{
    /// <summary>Segments for which a few rows are enough.</summary>
    public static LogOptions SmallSegments { get; } = new() { MinSegmentLength = 16 << 10, MaxSegmentLength = 32 << 10 };

    public static SegmentLog Create(string path, LogOptions? options = null, Guid? incarnation = null)
    {
        SegmentLog.Create(path, LogFile.New(incarnation ?? Guid.NewGuid()), options: options);
        return Open(path, options);
    }

    public static SegmentLog Open(string path, LogOptions? options = null)
    {
        var log = SegmentLog.Open(path, options);
        log.TakeOver();
        return log;
    }
}
