using Coordination.Hosting.Diagnosing;
using Coordination.Inspection;
using Coordination.Inspection.Diagnosing;
using Coordination.Inspection.Scheduling;
using Coordination.Server;
using Coordination.Server.Background;
using static Coordination.Hosting.Monitoring.Metric;

namespace Coordination.Hosting.Monitoring;

/// <summary>Reports the states of all queues. If no consumer runs, only a server can do that.</summary>
/// <remarks>Metrics and findings need no login, so they have only totals. The log and the console name the queues.</remarks>
internal sealed partial class QueueMonitor(Replica replica, BackgroundTasks tasks, TimeProvider time, ILogger<QueueMonitor> logger)
    : IMetricSource, IChecks
{
    private const int PausePerWork = 500;
    private const int MaxLinesPerCheck = 20;

    private static readonly TimeSpan _minPause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _maxPause = TimeSpan.FromMinutes(2);

    private static readonly Problem[] _problems =
    [
        new(Causes.DeadLetters, "dead letters", static queue => queue.DeadLetters,
            "Remove the cause, and put them back or delete them with `coordination dead-letters`."),
        new(Causes.HangingClaim, "hanging claims", static queue => queue.Hanging,
            "Restart the consumer, or give the queue a TimeLimit that fits its work."),
        new(Causes.OverdueQueue, "overdue elements", static queue => queue.Overdue,
            "Check that consumers run and keep up, and whether their log shows failures."),
    ];

    private readonly HashSet<(string Path, string Problem)> _logged = [];
    private volatile List<QueueState> _queues = [];
    private volatile bool _isTruncated;
    private BackgroundTask? _task;

    public IEnumerable<Metric> ReadMetrics()
    {
        var queues = _queues;
        var oldest = queues.Select(static queue => queue.OldestAge).DefaultIfEmpty().Max();
        return
        [
            Gauge("queues_elements", queues.Sum(static queue => queue.Length)),
            Gauge("queues_retrying_elements", queues.Sum(static queue => queue.Retrying)),
            Gauge("queues_overdue_elements", queues.Sum(static queue => queue.Overdue)),
            Gauge("queues_oldest_element_seconds", (long)oldest.TotalSeconds),
            Gauge("queues_claims", queues.Sum(static queue => queue.Claimed)),
            Gauge("queues_hanging_claims", queues.Sum(static queue => queue.Hanging)),
            Gauge("queues_dead_letters", queues.Sum(static queue => queue.DeadLetters)),
            Gauge("queues_truncated", _isTruncated),
        ];
    }

    public IEnumerable<Finding> Find(string address)
    {
        foreach (var problem in _problems)
        {
            int[] counts = [.. _queues.Select(problem.Count).Where(static count => count > 0)];
            if (counts.Length == 0)
                continue;
            yield return Finding.Warning(
                problem.Cause, $"Queues have {problem.Text}.",
                $"Queues: {Amounts.Count(counts.Length)}; {problem.Text}: {Amounts.Count(counts.Sum())}.",
                $"`coordination queues` and the console name them. {problem.Action}");
        }
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var pause = _minPause; ;)
        {
            await Task.Delay(pause, time, cancellationToken);
            long began = time.GetTimestamp();
            try
            {
                await CheckAsync(cancellationToken);
                _task?.Succeeded();
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                // All silos read the same znodes, so an exception would end them all. Its message may have a protected path.
                LogQueueCheckFailed(logger, failure);
                _task ??= tasks.Get("check of the queues");
                _task.Failed(failure.GetType().Name);
            }
            pause = TimeSpan.FromTicks(
                Math.Clamp(time.GetElapsedTime(began).Ticks * PausePerWork, _minPause.Ticks, _maxPause.Ticks));
        }
    }

    internal async Task CheckAsync(CancellationToken cancellationToken)
    {
        var survey = await new QueueWalk(replica).RunAsync(time.GetUtcNow(), cancellationToken);
        _queues = await survey.FinishAsync();
        if (survey.IsTruncated && !_isTruncated)
            LogTooManyQueues(logger, QueueSurvey.MaxQueues, QueueSurvey.MaxClaims);
        _isTruncated = survey.IsTruncated;
        LogNewProblems();
    }

    // Those beyond the limit follow in later checks.
    private void LogNewProblems()
    {
        var present = _queues.SelectMany(static queue =>
            _problems.Where(problem => problem.Count(queue) > 0).Select(problem => (queue.Path, problem.Text))).ToList();
        _logged.IntersectWith(present);
        foreach (var (path, problem) in present.Except(_logged).Take(MaxLinesPerCheck).ToList())
        {
            LogQueueProblem(logger, Printable.Line(path), problem);
            _logged.Add((path, problem));
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Queue {Path} has {Problem}; `coordination queues` shows its state")]
    private static partial void LogQueueProblem(ILogger logger, string path, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Monitoring only the first {Queues} queues and {Claims} claims")]
    private static partial void LogTooManyQueues(ILogger logger, int queues, int claims);

    [LoggerMessage(Level = LogLevel.Error, Message = "The check of the queues failed; retrying")]
    private static partial void LogQueueCheckFailed(ILogger logger, Exception exception);

    private sealed record Problem(string Cause, string Text, Func<QueueState, int> Count, string Action);
}
