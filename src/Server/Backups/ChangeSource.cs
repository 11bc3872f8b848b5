using Coordination.Server.History;
using Coordination.Storage;

namespace Coordination.Server.Backups;

/// <summary>Reads the log for change files, and notices when rows stay unreadable. The methods block their thread.</summary>
internal sealed class ChangeSource(ILog log, TimeProvider time)
{
    private static readonly TimeSpan _maxFailure = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _maxResponse = TimeSpan.FromSeconds(5);

    private long? _failingSince;

    /// <summary>Whether reads of rows have kept failing, although the log responds.</summary>
    public bool StaysUnreadable { get; private set; }

    public void ForgetFailures() => (_failingSince, StaysUnreadable) = (null, false);

    /// <summary>Reads the rows between two tails, and ends early with the row that reaches a number of bytes.</summary>
    public IEnumerable<LogRow> Read(LogTail after, LogTail through, long maxBytes, CancellationToken cancellationToken)
    {
        using var rows = log.ScanAsync(after, cancellationToken).ToBlockingEnumerable(cancellationToken).GetEnumerator();
        var next = ReadNext;
        while (true)
        {
            var row = Observe(next, cancellationToken);
            maxBytes -= row.Body.Length;
            yield return row;
            if (row.Position == through.Position || maxBytes <= 0)
                yield break;
        }

        LogRow ReadNext() => rows.MoveNext()
            ? rows.Current
            : throw new LogUnavailableException($"the log does not reach row {through.Position}, which this silo has applied");
    }

    /// <returns>Null if the log lacks the rows after the position.</returns>
    public LogTail? FindTail(long position, CancellationToken cancellationToken) =>
        Observe(() => Wait(log.ReadTailAtAsync(position, cancellationToken)), cancellationToken);

    /// <returns>Null also if the log cannot be read.</returns>
    public LogTail? TryFindTail(long position, CancellationToken cancellationToken)
    {
        try
        {
            return Wait(log.ReadTailAtAsync(position, cancellationToken));
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Goes back from a tail to the last write of a client before a time, but by at most a number of bytes.</summary>
    public LogTail FindWriteBefore(LogTail tail, DateTimeOffset limit, long maxBytes, CancellationToken cancellationToken)
    {
        var rows = new BackwardLogReader(log, tail.Position);
        while (rows.Cost < maxBytes && Observe(() => Wait(rows.ReadAsync(cancellationToken)), cancellationToken) is { } row)
        {
            tail = row.AsTail();
            if (ClientWrites.FindFirst(row) < limit)
                break;
        }
        return tail;
    }

    private static T Wait<T>(ValueTask<T> task) => task.AsTask().GetAwaiter().GetResult();

    private T Observe<T>(Func<T> read, CancellationToken cancellationToken)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is not LogHistoryChangedException && !cancellationToken.IsCancellationRequested)
        {
            // After an outage of the whole log, such as a restart of the database, the chain can continue.
            _failingSince = Responds(cancellationToken) ? _failingSince ?? time.GetTimestamp() : null;
            StaysUnreadable = _failingSince is { } since && time.GetElapsedTime(since) >= _maxFailure;
            throw;
        }
    }

    private bool Responds(CancellationToken cancellationToken)
    {
        try
        {
            log.ReadTailAsync(cancellationToken).AsTask().WaitAsync(_maxResponse, time, cancellationToken).GetAwaiter().GetResult();
            return true;
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
