using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>Asks the database whether early rows are committed, with one question at a time. It never blocks.</summary>
/// <remarks>A question waits in the database for the append that runs. One that arrives before the append returns at once, and is
/// repeated after a growing delay.</remarks>
/// <param name="wake">Called when a question has ended. It must not block.</param>
internal sealed class CommitQuestions(ICommitWait database, Action wake, TimeProvider time)
{
    // The number of consecutive answers without the first row of their question. Their delays add up to about 100 ms. The count
    // continues with the next row, or a connection that never finds a row would stay in use while other rows confirm them.
    private const int MaxMisses = 20;

    private static readonly TimeSpan _delayStep = TimeSpan.FromMilliseconds(0.5);

    // The first row of the last question, and the last row for which the silo has stopped asking.
    private long _askedFor;
    private long _givenUp;
    private int _misses;
    private long _answeredAt;
    // The question whose answer is not taken yet. Its result is null if it has failed.
    private TaskCompletionSource<LogTail?>? _pending;

    /// <summary>The time until the next question; null while a question waits.</summary>
    public TimeSpan? Delay => _pending is not null
        ? null
        : CommitPacing.RoundUp((Math.Max(0, _misses - 1) * _delayStep) - time.GetElapsedTime(_answeredAt));

    /// <summary>Returns the last committed row up to the last one that was asked for; null if there is no new answer.</summary>
    public LogTail? TakeAnswer()
    {
        if (_pending is not { Task.IsCompleted: true } ended)
            return null;
        _pending = null;
        _answeredAt = time.GetTimestamp();
        // Also passes an unexpected exception on to the thread that applies rows.
        var answer = ended.Task.GetAwaiter().GetResult();
        if (answer is not { } committed)
            _misses = MaxMisses;
        else
            _misses = committed.Position < _askedFor ? _misses + 1 : 0;
        return answer;
    }

    /// <summary>Asks for the rows from one position through another, unless a question waits or the next is not due.</summary>
    /// <returns>False if a question has failed, or none is left. The silo then asks no more for that first row.</returns>
    public bool TryAsk(long first, long through)
    {
        if (_pending is not null)
            return true;
        if (_misses == MaxMisses)
        {
            _givenUp = first;
            _misses = 0;
        }
        if (first == _givenUp)
            return false;
        if (Delay > TimeSpan.Zero)
            return true;
        _askedFor = first;
        _pending = new TaskCompletionSource<LogTail?>();
        _ = AskAsync(first, through, _pending);
        return true;
    }

    private async Task AskAsync(long first, long through, TaskCompletionSource<LogTail?> answer)
    {
        try
        {
            // The database's timeouts end the wait, and so does closing the database.
            answer.SetResult(await database.WaitForCommitAsync(first, through, CancellationToken.None));
        }
        catch (LogUnavailableException)
        {
            answer.SetResult(null);
        }
        catch (Exception e)
        {
            answer.SetException(e);
        }
        wake();
    }
}
