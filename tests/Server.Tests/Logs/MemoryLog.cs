using Coordination.Storage;

namespace Coordination.Server.Tests.Logs;

/// <summary>A log in memory.</summary>
internal sealed class MemoryLog : ILog
{
    private readonly List<LogRow> _rows = [];

    public Guid Incarnation { get; } = Guid.NewGuid();

    public bool IsShared { get; init; }

    public ValueTask<long> ReadFirstPositionAsync(CancellationToken cancellationToken) => ValueTask.FromResult(1L);

    public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken)
    {
        lock (_rows)
            return ValueTask.FromResult(_rows.Count == 0 ? default : _rows[^1].AsTail());
    }

    public ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken cancellationToken)
    {
        lock (_rows)
        {
            return ValueTask.FromResult<LogTail?>(
                position == 0 ? default(LogTail) : position <= _rows.Count ? _rows[(int)position - 1].AsTail() : null);
        }
    }

    public ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        LogAppends.Check(rows, expected);
        lock (_rows)
        {
            if (rows[^1].Position <= _rows.Count)
                return ValueTask.FromResult(_rows[(int)rows[^1].Position - 1].Checksum == rows[^1].Checksum);
            if ((_rows.Count == 0 ? default : _rows[^1].AsTail()) != expected)
                return ValueTask.FromResult(false);
            _rows.AddRange(rows.Select(static row => row with { Body = row.Body.ToArray() }));
            return ValueTask.FromResult(true);
        }
    }

    public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken)
    {
        lock (_rows)
            return _rows.GetRange((int)after.Position, _rows.Count - (int)after.Position).ToAsyncEnumerable();
    }

    public ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask<bool> TrimAsync(long firstKept, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
