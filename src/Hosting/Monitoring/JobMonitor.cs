using System.Text;
using Coordination.Client.Recipes;
using Coordination.Engine.Tree;
using Coordination.Inspection;
using Coordination.Server;
using static Coordination.Hosting.Monitoring.Metric;

namespace Coordination.Hosting.Monitoring;

/// <summary>Counts and logs the recurring jobs that have failed, hang or are overdue. If no instance of a job runs, only a server
/// can notice that.</summary>
/// <remarks>A job can have any path, so each check walks the whole tree. The pause after it keeps that below 0.2 % of a
/// core.</remarks>
internal sealed partial class JobMonitor(Replica replica, TimeProvider time, ILogger<JobMonitor> logger) : IMetricSource
{
    private const int ZnodesPerLock = 1024;
    private const int PausePerWork = 500;
    private const int MaxLinesPerCheck = 20;
    private const string Failed = "has failed", Hanging = "hangs", Overdue = "is overdue";

    private static readonly TimeSpan _minPause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _maxPause = TimeSpan.FromMinutes(15);

    private volatile HashSet<(string Path, string Problem)> _problems = [];

    public IEnumerable<Metric> ReadMetrics() =>
        [Gauge("jobs_failed", Count(Failed)), Gauge("jobs_hanging", Count(Hanging)), Gauge("jobs_overdue", Count(Overdue))];

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var pause = _minPause; ;)
        {
            await Task.Delay(pause, time, cancellationToken);
            long began = time.GetTimestamp();
            await CheckAsync(cancellationToken);
            pause = TimeSpan.FromTicks(
                Math.Clamp(time.GetElapsedTime(began).Ticks * PausePerWork, _minPause.Ticks, _maxPause.Ticks));
        }
    }

    internal async Task CheckAsync(CancellationToken cancellationToken)
    {
        var problems = new HashSet<(string Path, string Problem)>();
        var found = new List<(Znode Node, ReadOnlyMemory<byte> Data, long Mzxid)>();
        var open = new Stack<IEnumerator<Znode>>();
        using (replica.Lock.EnterRead())
            open.Push(replica.State.Tree.Find("/"u8)!.Children.TakeSnapshot().Children.GetEnumerator());
        while (open.Count > 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Advance(open, found);
            foreach (var (node, data, mzxid) in found)
                Examine(node.GetPath(), data, mzxid, problems);
            found.Clear();
            await Task.Yield();
        }
        var added = problems.Except(_problems).ToList();
        foreach (var (path, problem) in added.Take(MaxLinesPerCheck))
            LogProblem(logger, Printable.Line(path), problem);
        if (added.Count > MaxLinesPerCheck)
            LogMore(logger, added.Count - MaxLinesPerCheck);
        _problems = problems;
    }

    private int Count(string problem) => _problems.Count(one => one.Problem == problem);

    private void Advance(Stack<IEnumerator<Znode>> open, List<(Znode, ReadOnlyMemory<byte>, long)> found)
    {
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
                if (node.Data.StartsWith("{\"type\":\"job\""u8))
                    found.Add((node, node.ShareData(), node.Stat.Mzxid));
                else if (node.ChildCount > 0)
                    open.Push(node.Children.TakeSnapshot().Children.GetEnumerator());
            }
        }
    }

    private void Examine(byte[] path, ReadOnlyMemory<byte> data, long mzxid, HashSet<(string, string)> problems)
    {
        if (JobState.TryParse(data.Span) is not { } state)
            return;
        ReadOnlyMemory<byte> control;
        HashSet<string?> claims;
        using (replica.Lock.EnterRead())
        {
            if (replica.State.Tree.Find(path) is not { } job)
                return;
            control = Child(JobZnodes.ControlName)?.ShareData() ?? default;
            // The claim of a tick that has just ended would look lost.
            claims =
            [
                .. state.Running.Take(JobControl.MaxEntries).Select(static entry => entry.Claim)
                    .Where(claim => claim is not null && (job.Stat.Mzxid != mzxid || Child(claim) is not null)),
            ];
        }
        var status = new DistributedJobStatus(
            Encoding.UTF8.GetString(path), state, JobControl.TryParse(control.Span) ?? JobControl.None, claims.Contains,
            time.GetUtcNow());
        if (status.HasFailed && !status.IsPaused)
            problems.Add((status.Path, Failed));
        if (status.IsHanging || status.IsOverdue)
            problems.Add((status.Path, status.IsHanging ? Hanging : Overdue));

        Znode? Child(string name) => replica.State.Tree.Find([.. path, (byte)'/', .. Encoding.UTF8.GetBytes(name)]);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Job {Path} {Problem}; `coordination jobs` shows its state")]
    private static partial void LogProblem(ILogger logger, string path, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Count} more jobs have failed, hang or are overdue")]
    private static partial void LogMore(ILogger logger, int count);
}
