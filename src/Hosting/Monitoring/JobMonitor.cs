using System.Text;
using Coordination.Client.Recipes;
using Coordination.Engine.Tree;
using Coordination.Hosting.Diagnosing;
using Coordination.Inspection;
using Coordination.Inspection.Diagnosing;
using Coordination.Server;
using Coordination.Server.Background;
using static Coordination.Hosting.Monitoring.Metric;

namespace Coordination.Hosting.Monitoring;

/// <summary>Counts and logs the recurring jobs that have failed, hang or are overdue. If no instance of a job runs, only a server
/// can notice that.</summary>
/// <remarks>A job can have any path, so each check walks the whole tree. The pause after it keeps that below 0.2 % of a
/// core.</remarks>
internal sealed partial class JobMonitor(Replica replica, BackgroundTasks tasks, TimeProvider time, ILogger<JobMonitor> logger)
    : IMetricSource, IChecks
{
    private const int ZnodesPerLock = 1024;
    private const int BytesPerZnode = 1024;
    private const int PausePerWork = 500;
    private const int MaxLinesPerCheck = 20;
    private const string Failed = "has failed", Hanging = "hangs", Overdue = "is overdue", Damaged = "has a damaged znode";

    private static readonly TimeSpan _minPause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _maxPause = TimeSpan.FromMinutes(15);

    private readonly HashSet<(string Path, string Problem)> _logged = [];
    private volatile HashSet<(string Path, string Problem)> _problems = [];

    public IEnumerable<Metric> ReadMetrics() =>
    [
        Gauge("jobs_failed", Count(Failed) + Count(Damaged)), Gauge("jobs_hanging", Count(Hanging)),
        Gauge("jobs_overdue", Count(Overdue)),
    ];

    // Any client can read the findings, so they name no path.
    public IEnumerable<Finding> Find(string address) => _problems.Count == 0 ? [] :
    [
        Finding.Warning(
            Causes.Jobs, "Recurring jobs need attention.",
            $"Failed: {Count(Failed)}, hanging: {Count(Hanging)}, overdue: {Count(Overdue)}, damaged: {Count(Damaged)}.",
            "`coordination jobs --check` shows their states, and the silo's log names damaged ones. Pause a job that you no "
            + "longer run."),
    ];

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("job monitor");
        for (var pause = _minPause; ;)
        {
            await Task.Delay(pause, time, cancellationToken);
            long began = time.GetTimestamp();
            try
            {
                await CheckAsync(cancellationToken);
                task.Succeeded();
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
            {
                // The message could contain the data of a client.
                task.Failed(exception.GetType().Name);
                LogJobCheckFailed(logger, exception);
            }
            // One check that a busy machine has delayed must not postpone the next one for long.
            long max = Math.Min(2 * pause.Ticks, _maxPause.Ticks);
            pause = TimeSpan.FromTicks(Math.Clamp(time.GetElapsedTime(began).Ticks * PausePerWork, _minPause.Ticks, max));
        }
    }

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        var problems = new HashSet<(string Path, string Problem)>();
        var examined = new HashSet<string>();
        var open = new Stack<IEnumerator<Znode>>();
        using (replica.Lock.EnterRead())
            open.Push(replica.State.Tree.Find("/"u8)!.Children.TakeSnapshot().Children.GetEnumerator());
        while (open.Count > 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            foreach (var (node, isRecord) in Advance(open))
            {
                string path = Encoding.UTF8.GetString(node.GetPath());
                string job = isRecord ? path[..path.LastIndexOf('/')] : path;
                if (job != "" && examined.Add(job))
                    problems.UnionWith(Examine(job).Select(problem => (job, problem)));
            }
            await Task.Yield();
        }
        _problems = problems;
        _logged.IntersectWith(problems);
        foreach (var (path, problem) in problems.Except(_logged).Take(MaxLinesPerCheck).ToList())
        {
            LogProblem(logger, Printable.Line(path), problem);
            _logged.Add((path, problem));
        }
        if (problems.Count > _logged.Count)
            LogMore(logger, problems.Count - _logged.Count);
    }

    private int Count(string problem) => _problems.Count(one => one.Problem == problem);

    /// <returns>The znodes that look like a job, or like its record. A record reveals a job whose state is overwritten.</returns>
    private List<(Znode Node, bool IsRecord)> Advance(Stack<IEnumerator<Znode>> open)
    {
        var found = new List<(Znode, bool)>();
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
        {
            for (int count = 0; count < ZnodesPerLock && open.TryPeek(out var children); count++)
            {
                if (!children.MoveNext())
                {
                    open.Pop().Dispose();
                    continue;
                }
                var node = children.Current;
                if (node.ChildCount > 0)
                    open.Push(node.Children.TakeSnapshot().Children.GetEnumerator());
                if (node.Data is not [(byte)'{' or (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n', ..])
                    continue;
                count += node.Data.Length / BytesPerZnode;
                if (node.Data.IndexOf("\"cursor\""u8) < 0)
                    continue;
                bool isRecord = node.Data.IndexOf("\"ranges\""u8) >= 0;
                if (isRecord || node.Data.IndexOf("\"job\""u8) >= 0)
                    found.Add((node, isRecord));
            }
        }
        return found;
    }

    private List<string> Examine(string path)
    {
        Client.Znode? job, control, record;
        using (replica.Lock.EnterRead())
        {
            job = Read(path);
            control = Read($"{path}/{JobZnodes.ControlName}");
            record = Read($"{path}/{JobZnodes.RecordName}");
        }
        if (job is not { Data.IsEmpty: false } znode)
            return [];
        var parsedControl = control is null ? JobControl.None : JobControl.TryParse(control.Value.Data.Span);
        var parsedRecord = record is null ? TickRecord.Empty : TickRecord.TryParse(record.Value.Data.Span);
        if (JobState.TryParse(znode.Data.Span) is not { } state)
        {
            bool wasJob = record is null
                ? znode.Data.Span.StartsWith("{\"type\":\"job\",\"schedule\""u8) : parsedRecord is not null;
            return wasJob ? [Damaged] : [];
        }
        if (parsedControl is null || parsedRecord is null)
            return [Damaged];
        var claims = state.Running.Select(static entry => entry.Claim).OfType<string>().ToList();
        using (replica.Lock.EnterRead())
        {
            // The claim of a tick that has just ended would look lost.
            if (Read(path)?.Stat.Mzxid == znode.Stat.Mzxid)
                claims.RemoveAll(claim => Read($"{path}/{claim}") is null);
        }
        var status = JobEvaluator.StatusOf(
            path, new JobSnapshot(state, znode, parsedControl, claims) { Record = parsedRecord }, time.GetUtcNow());
        List<string> problems = status.HasFailed && !status.IsPaused ? [Failed] : [];
        if (status.IsHanging || status.IsOverdue)
            problems.Add(status.IsHanging ? Hanging : Overdue);
        return problems;
    }

    private Client.Znode? Read(string path) =>
        replica.State.Tree.Find(Encoding.UTF8.GetBytes(path)) is { } node ? new Client.Znode(node.ShareData(), node.Stat) : null;

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot check the recurring jobs; retrying")]
    private static partial void LogJobCheckFailed(ILogger logger, Exception exception);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Job {Path} {Problem}; `coordination jobs` shows its state")]
    private static partial void LogProblem(ILogger logger, string path, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Count} more jobs have failed, hang or are overdue")]
    private static partial void LogMore(ILogger logger, int count);
}
