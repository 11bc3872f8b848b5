using System.Text;
using Coordination.Engine.Tree;
using Coordination.Hosting.Diagnosing;
using Coordination.Inspection;
using Coordination.Inspection.Diagnosing;
using Coordination.Inspection.Scheduling;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Storage;
using static Coordination.Hosting.Monitoring.Metric;

namespace Coordination.Hosting.Monitoring;

/// <summary>Reports the states of all queues. If no consumer runs, only a server can do that.</summary>
/// <remarks>Metrics and findings need no login, so they have only totals. The log and the console name the queues.</remarks>
internal sealed partial class QueueMonitor(Replica replica, BackgroundTasks tasks, TimeProvider time, ILogger<QueueMonitor> logger)
    : IMetricSource, IChecks
{
    private static readonly Problem[] _problems =
    [
        new(Causes.DeadLetters, "dead letters", static queue => queue.DeadLetters,
            "Remove the cause, and put them back or delete them with `coordination dead-letters`."),
        new(Causes.HangingClaim, "hanging claims", static queue => queue.Hanging,
            "Restart the consumer, or give the queue a TimeLimit that fits its work."),
        new(Causes.OverdueQueue, "overdue elements", static queue => queue.Overdue,
            "Check that consumers run and keep up, and whether their log shows failures."),
    ];

    private HashSet<(string Path, string Problem)> _logged = [];
    private volatile Metric[] _metrics = MetricsOf([], isTruncated: false);
    private volatile Finding[] _findings = [];
    private bool _isTruncated;
    private BackgroundTask? _task;

    public IEnumerable<Metric> ReadMetrics() => _metrics;

    public IEnumerable<Finding> Find(string address) => _findings;

    public ITreeCheck BeginCheck() => new Check(this, new QueueSurvey(
        time.GetUtcNow(), path => Task.FromResult(Read(path, static node => node?.Stat)),
        path => Task.FromResult(Read(path, static node => node?.ShareData() ?? default))));

    private static Metric[] MetricsOf(List<QueueState> queues, bool isTruncated)
    {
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
            Gauge("queues_truncated", isTruncated),
        ];
    }

    private static IEnumerable<Finding> FindingsOf(List<QueueState> queues)
    {
        foreach (var problem in _problems)
        {
            int[] counts = [.. queues.Select(problem.Count).Where(static count => count > 0)];
            if (counts.Length == 0)
                continue;
            yield return Finding.Warning(
                problem.Cause, $"Queues have {problem.Text}.",
                $"Queues: {Amounts.Count(counts.Length)}; {problem.Text}: {Amounts.Count(counts.Sum())}.",
                $"`coordination queues` and the console name them. {problem.Action}");
        }
    }

    private T Read<T>(string path, Func<Znode?, T> read)
    {
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
            return read(replica.State.Tree.Find(Encoding.UTF8.GetBytes(path)));
    }

    private void Publish(List<QueueState> queues, bool isTruncated)
    {
        _metrics = MetricsOf(queues, isTruncated);
        _findings = [.. FindingsOf(queues)];
        if (isTruncated && !_isTruncated)
            LogTooManyQueues(logger, queues.Count, queues.Sum(static queue => queue.Claimed));
        _isTruncated = isTruncated;
        LogNewProblems(queues);
        _task?.Succeeded();
    }

    private void LogNewProblems(List<QueueState> queues)
    {
        var log = new ProblemLog(_logged);
        foreach (var queue in queues)
        {
            foreach (var problem in _problems.Where(problem => problem.Count(queue) > 0))
                log.Add(queue.Path, problem.Text);
        }
        foreach (var (path, problem) in log.TakeNew())
            LogQueueProblem(logger, Printable.Line(path), problem);
        _logged = log.Logged;
    }

    private void Fail(Exception failure)
    {
        LogQueueCheckFailed(logger, failure);
        _task ??= tasks.Get("check of the queues");
        _task.Failed(failure.GetType().Name);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Queue {Path} has {Problem}; `coordination queues` shows its state")]
    private static partial void LogQueueProblem(ILogger logger, string path, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Monitoring only the first {Queues} queues and {Claims} claims")]
    private static partial void LogTooManyQueues(ILogger logger, int queues, int claims);

    [LoggerMessage(Level = LogLevel.Error, Message = "The check of the queues failed; retrying")]
    private static partial void LogQueueCheckFailed(ILogger logger, Exception exception);

    private sealed record Problem(string Cause, string Text, Func<QueueState, int> Count, string Action);

    private sealed class Check(QueueMonitor monitor, QueueSurvey survey) : ITreeCheck
    {
        private readonly Queue<(string Parent, string Name, Stat Stat)> _found = new();
        private string _parent = "";

        public int Visit(ReadOnlySpan<byte> parent, Znode node)
        {
            if (!QueueSurvey.MayConcern(node.Name))
                return 0;
            var path = parent.IsEmpty ? "/"u8 : parent;
            // The elements of a queue usually follow each other, and can share the string.
            if (!Ascii.Equals(path, _parent))
                _parent = Encoding.UTF8.GetString(path);
            _found.Enqueue((_parent, Encoding.UTF8.GetString(node.Name), node.Stat));
            return path.Length + node.Name.Length;
        }

        public Task ExamineAsync(CancellationToken cancellationToken)
        {
            while (_found.TryDequeue(out var znode))
                survey.Visit(znode.Parent, znode.Name, znode.Stat);
            return Task.CompletedTask;
        }

        public async Task FinishAsync() => monitor.Publish(await survey.FinishAsync(), survey.IsTruncated);

        public void Fail(Exception failure) => monitor.Fail(failure);
    }
}
