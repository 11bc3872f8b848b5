using Coordination.Engine.Tree;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Storage;

namespace Coordination.Hosting.Monitoring;

/// <summary>The work of one monitor during one walk of the tree.</summary>
internal interface ITreeCheck
{
    /// <summary>A <see cref="ZnodeVisitor"/>.</summary>
    int Visit(ReadOnlySpan<byte> parent, Znode node);

    /// <summary>Examines what the last step has found, without the replica's lock.</summary>
    Task ExamineAsync(CancellationToken cancellationToken);

    /// <summary>Publishes the result.</summary>
    Task FinishAsync();

    /// <summary>Reports an exception of the other methods. Its message can contain a client's paths and data.</summary>
    void Fail(Exception failure);
}

/// <summary>Walks the whole tree periodically for the monitors of jobs, queues and counters, which can have any path.</summary>
internal sealed class TreeMonitor(
    Replica replica, JobMonitor jobs, QueueMonitor queues, CounterMonitor counters, TimeProvider time, BackgroundTasks tasks)
{
    // The walks take 0.2 % of a core, or up to 2 % where the results would otherwise be older than _maxUsualPause.
    private const int UsualPausePerWork = 500;
    private const int MinPausePerWork = 50;

    private static readonly TimeSpan _minPause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _maxUsualPause = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan _maxPause = TimeSpan.FromMinutes(15);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("search for jobs, queues and counters");
        for (var pause = _minPause; ;)
        {
            task.Progressed(pause);
            await Task.Delay(pause, time, cancellationToken);
            long began = time.GetTimestamp();
            await WalkAsync(replica, [jobs.BeginCheck(), queues.BeginCheck(), counters.BeginCheck()], cancellationToken, task);
            pause = NextPause(pause, time.GetElapsedTime(began));
        }
    }

    internal static TimeSpan NextPause(TimeSpan last, TimeSpan work)
    {
        long usual = Math.Min(work.Ticks * UsualPausePerWork, _maxUsualPause.Ticks);
        // One walk that a busy machine has delayed must not postpone the next one for long.
        long max = Math.Min(2 * last.Ticks, _maxPause.Ticks);
        return TimeSpan.FromTicks(Math.Clamp(Math.Max(usual, work.Ticks * MinPausePerWork), _minPause.Ticks, max));
    }

    /// <summary>Walks the tree once. It throws only if it is cancelled: all silos read the same znodes, so an exception would end
    /// them all.</summary>
    internal static async Task WalkAsync(
        Replica replica, IEnumerable<ITreeCheck> checks, CancellationToken cancellationToken, BackgroundTask? task = null)
    {
        var running = checks.ToList();
        var cursor = new TreeCursor(replica);
        try
        {
            while (!cursor.IsAtEnd)
            {
                cancellationToken.ThrowIfCancellationRequested();
                task?.Progressed();
                cursor.Advance(Visit);
                await ForEachAsync(check => check.ExamineAsync(cancellationToken));
                await Task.Yield();
            }
            await ForEachAsync(static check => check.FinishAsync());
        }
        catch (Exception failure)
        {
            // Any other exception would make a silo that stops exit with 1.
            cancellationToken.ThrowIfCancellationRequested();
            running.ForEach(check => check.Fail(failure));
        }

        int Visit(ReadOnlySpan<byte> parent, Znode node)
        {
            int bytes = 0;
            foreach (var check in running)
                bytes += check.Visit(parent, node);
            return bytes;
        }

        async Task ForEachAsync(Func<ITreeCheck, Task> action)
        {
            foreach (var check in running.ToArray())
            {
                try
                {
                    await action(check);
                }
                catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
                {
                    running.Remove(check);
                    check.Fail(failure);
                }
            }
        }
    }
}
