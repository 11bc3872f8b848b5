using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Coordination.Storage;

namespace Coordination.Server.Tests.Logs;

/// <summary>A log with delays and failures that the test controls.</summary>
internal sealed class FaultyLog(ILog inner) : ILog
{
    private readonly ConcurrentQueue<AppendFault> _faults = new();
    private readonly ConcurrentQueue<HeldAppend> _held = new();
    private int _appends;
    private int _tailReads;

    public Guid Incarnation => inner.Incarnation;

    public bool IsShared { get; init; } = inner.IsShared;

    /// <summary>The number of attempted appends.</summary>
    public int Appends => Volatile.Read(ref _appends);

    /// <summary>The fault of appends for which none is queued.</summary>
    public AppendFault Default { get; set; }

    /// <summary>Runs before every append.</summary>
    public Func<Task> Before { get; set; } = () => Task.CompletedTask;

    /// <summary>Runs before every read of the tail.</summary>
    public Func<Task> BeforeTail { get; set; } = () => Task.CompletedTask;

    /// <summary>The tail that is reported instead of the real one, as if a restore lost its rows right afterwards.</summary>
    public LogTail? LostTail { get; set; }

    /// <summary>Runs before every read of rows.</summary>
    public Func<Task> BeforeRead { get; set; } = () => Task.CompletedTask;

    /// <summary>The number of reads of the tail.</summary>
    public int TailReads => Volatile.Read(ref _tailReads);

    /// <summary>Runs instead of every trim, which it can call.</summary>
    public Func<Func<ValueTask<bool>>, ValueTask<bool>> Trim { get; set; } = trim => trim();

    /// <summary>Queues faults, one for each of the next appends.</summary>
    public void Fail(params AppendFault[] faults) => Array.ForEach(faults, _faults.Enqueue);

    /// <summary>Blocks the next append.</summary>
    public HeldAppend Hold()
    {
        var held = new HeldAppend();
        _held.Enqueue(held);
        return held;
    }

    public async ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        Interlocked.Increment(ref _appends);
        await Before();
        if (_held.TryDequeue(out var held))
            await held.WaitAsync();
        switch (_faults.TryDequeue(out var fault) ? fault : Default)
        {
            case AppendFault.UnknownButAppended:
                await inner.AppendAsync(rows, expected);
                throw new LogOutcomeUnknownException("the answer was lost");
            case AppendFault.UnknownAndLost:
                throw new LogOutcomeUnknownException("the question was lost");
            case AppendFault.Unavailable:
                throw new LogUnavailableException("the disk is full");
            case AppendFault.CorruptButAppended:
                await inner.AppendAsync(rows, expected);
                throw new LogCorruptException("the disk failed");
            default:
                return await inner.AppendAsync(rows, expected);
        }
    }

    public ValueTask<long> ReadFirstPositionAsync(CancellationToken cancellationToken) =>
        inner.ReadFirstPositionAsync(cancellationToken);

    public async ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _tailReads);
        await BeforeTail();
        return LostTail ?? await inner.ReadTailAsync(cancellationToken);
    }

    public ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken cancellationToken) =>
        inner.ReadTailAtAsync(position, cancellationToken);

    public async IAsyncEnumerable<LogRow> ReadAsync(LogTail after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await BeforeRead();
        await foreach (var row in inner.ReadAsync(after, cancellationToken))
            yield return row;
    }

    public ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken cancellationToken) =>
        inner.FindFirstOfLastAsync(bytes, cancellationToken);

    public ValueTask<bool> TrimAsync(long firstKept, CancellationToken cancellationToken) =>
        Trim(() => inner.TrimAsync(firstKept, cancellationToken));

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
