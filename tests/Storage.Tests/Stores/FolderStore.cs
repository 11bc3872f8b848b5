using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests.Stores;

/// <summary>Only one instance can write the log of a folder, so all users share it. It is opened again when one of them ends, if
/// <paramref name="reopens"/> is set.</summary>
internal sealed class FolderStore(bool reopens = false) : IStoreUnderTest
{
    private readonly TempFolder _folder = Create();
    private SegmentLog? _log;

    private SegmentLog Log => _log ??= TestLog.Open(_folder.File(LogFile.Name), TestLog.SmallSegments);

    public Task<ILog> OpenLogAsync()
    {
        _ = Log;
        return Task.FromResult<ILog>(new SharedLog(this));
    }

    public Task<ICheckpoint> OpenCheckpointAsync() =>
        Task.FromResult<ICheckpoint>(SqliteCheckpoint.Open(_folder.File(CheckpointFile.Name)));

    public ValueTask DisposeAsync()
    {
        _log?.Close();
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    private static TempFolder Create()
    {
        var folder = new TempFolder();
        SegmentLog.Create(folder.File(LogFile.Name), LogFile.New(Guid.NewGuid()), options: TestLog.SmallSegments);
        SqliteCheckpoint.Create(folder.File(CheckpointFile.Name), Guid.NewGuid(), Changes.Genesis, []);
        return folder;
    }

    private void EndUse()
    {
        if (!reopens)
            return;
        _log?.Close();
        _log = null;
    }

    private sealed class SharedLog(FolderStore store) : ILog
    {
        public Guid Incarnation => store.Log.Incarnation;

        public bool IsShared => false;

        public ValueTask<LogTail> ReadTailAsync(CancellationToken token) => store.Log.ReadTailAsync(token);

        public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken token) => store.Log.ReadAsync(after, token);

        public ValueTask<long> ReadFirstPositionAsync(CancellationToken token) => store.Log.ReadFirstPositionAsync(token);

        public ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken token) =>
            store.Log.ReadTailAtAsync(position, token);

        public ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected) => store.Log.AppendAsync(rows, expected);

        public ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken token) =>
            store.Log.FindFirstOfLastAsync(bytes, token);

        public ValueTask<bool> TrimAsync(long firstKept, CancellationToken token) => store.Log.TrimAsync(firstKept, token);

        public ValueTask DisposeAsync()
        {
            store.EndUse();
            return ValueTask.CompletedTask;
        }
    }
}
