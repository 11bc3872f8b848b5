namespace Coordination.Client;

/// <summary>Keeps the firings of a trigger in order while its job runs in another instance and must not overlap.</summary>
/// <remarks>Quartz.NET blocks such a trigger only while the job runs in the same scheduler, and then applies the misfire rule. Here
/// the trigger continues to fire. So after a long wait only its newest firing runs, unless it ignores misfires.</remarks>
internal sealed class ExclusiveFirings(TimeProvider time, TimeSpan missedAfter)
{
    private const int MaxWaiting = 1000;

    private readonly Dictionary<string, Line> _lines = [];

    /// <param name="path">The path of the trigger.</param>
    /// <param name="ignoresMisfires">Whether the firing runs however long it has waited.</param>
    /// <param name="waiting">Called if an earlier firing has not ended.</param>
    /// <param name="run">Runs the firing, and ends when the scheduler shuts down.</param>
    /// <exception cref="InvalidOperationException">Too many firings wait.</exception>
    internal async Task RunAsync(string path, bool ignoresMisfires, Action waiting, Func<Task> run)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (line, previous, number) = Join(path, ended.Task);
        try
        {
            long since = time.GetTimestamp();
            if (!previous.IsCompleted)
                waiting();
            await previous.ConfigureAwait(false);
            lock (_lines)
            {
                if (!ignoresMisfires && time.GetElapsedTime(since) > missedAfter)
                    line.FirstKept = line.Joined;
                if (number < line.FirstKept)
                    return;
            }
            await run().ConfigureAwait(false);
        }
        finally
        {
            lock (_lines)
            {
                if (++line.Ended == line.Joined)
                    _lines.Remove(path);
            }
            ended.SetResult();
        }
    }

    private (Line Line, Task Previous, long Number) Join(string path, Task ended)
    {
        lock (_lines)
        {
            if (!_lines.TryGetValue(path, out var line))
                _lines[path] = line = new Line();
            if (line.Joined - line.Ended >= MaxWaiting)
                throw new InvalidOperationException($"{MaxWaiting} firings of {path} wait for a run in another instance");
            var previous = line.Last;
            line.Last = ended;
            return (line, previous, ++line.Joined);
        }
    }

    private sealed class Line
    {
        public Task Last { get; set; } = Task.CompletedTask;

        public long Joined { get; set; }

        public long Ended { get; set; }

        public long FirstKept { get; set; }
    }
}
