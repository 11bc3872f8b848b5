using System.Text;
using Coordination.Client.Recipes;
using Coordination.Engine.Tree;
using Coordination.Hosting.Diagnosing;
using Coordination.Inspection;
using Coordination.Inspection.Diagnosing;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Storage;
using static Coordination.Hosting.Monitoring.Metric;

namespace Coordination.Hosting.Monitoring;

/// <summary>Counts and logs the recurring jobs that have failed, hang, are overdue or have an invalid entry. If no instance of a
/// job runs, only a server can notice that it is overdue.</summary>
internal sealed partial class JobMonitor(Replica replica, BackgroundTasks tasks, TimeProvider time, ILogger<JobMonitor> logger)
    : IMetricSource, IChecks
{
    private const string Failed = "has failed", Hanging = "hangs", Overdue = "is overdue", Damaged = "has a damaged znode";
    private const string Invalid = "has the invalid entry";

    private static readonly byte[] _recordName = Encoding.UTF8.GetBytes(JobZnodes.RecordName);
    private static readonly byte[] _problemPrefix = Encoding.UTF8.GetBytes(EntryProblem.NamePrefix);

    private readonly BackgroundTask _task = tasks.Get("job monitor");
    private HashSet<(string Path, string Problem)> _logged = [];
    private volatile Dictionary<string, int> _counts = [];

    public IEnumerable<Metric> ReadMetrics() =>
    [
        Gauge("jobs_failed", Count(Failed) + Count(Damaged)), Gauge("jobs_hanging", Count(Hanging)),
        Gauge("jobs_overdue", Count(Overdue)), Gauge("jobs_invalid", Count(Invalid)),
    ];

    // Any client can read the findings, so they name no path.
    public IEnumerable<Finding> Find(string address) => _counts.Count == 0 ? [] :
    [
        Finding.Warning(
            Causes.Jobs, "Recurring jobs need attention.",
            $"Failed: {Count(Failed)}, hanging: {Count(Hanging)}, overdue: {Count(Overdue)}, damaged: {Count(Damaged)}, "
            + $"with an invalid entry: {Count(Invalid)}.",
            "`coordination jobs --check` shows their states, and the silo's log names damaged ones. Pause a job that you no "
            + "longer run."),
    ];

    public ITreeCheck BeginCheck() => new Check(this);

    private static bool MayBeJson(ReadOnlySpan<byte> data) =>
        data is [(byte)'{' or (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n', ..];

    private static bool LooksLikeJob(ReadOnlySpan<byte> data) =>
        MayBeJson(data) && data.IndexOf("\"cursor\""u8) >= 0 && data.IndexOf("\"job\""u8) >= 0;

    private int Count(string problem) => _counts.GetValueOrDefault(problem);

    private void Publish(Dictionary<string, int> counts, ProblemLog log)
    {
        _counts = counts;
        foreach (var (path, problem) in log.TakeNew())
            LogProblem(logger, Printable.Line(path), Printable.Line(problem));
        _logged = log.Logged;
        int unlogged = counts.Values.Sum() - _logged.Count;
        if (unlogged > 0)
            LogMore(logger, unlogged);
        _task.Succeeded();
    }

    private void Fail(Exception failure)
    {
        _task.Failed(failure.GetType().Name);
        LogJobCheckFailed(logger, failure);
    }

    private List<string> Examine(string path)
    {
        Client.Znode? job, control, record;
        replica.Lock.YieldToWriter();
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

    private EntryProblem? ReadProblem(string path)
    {
        Client.Znode? znode;
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
            znode = Read(path);
        return znode is { Stat.EphemeralOwner: not 0 } found ? EntryProblem.TryParse(found.Data.Span) : null;
    }

    private Client.Znode? Read(string path) =>
        replica.State.Tree.Find(Encoding.UTF8.GetBytes(path)) is { } node ? new Client.Znode(node.ShareData(), node.Stat) : null;

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot check the recurring jobs; retrying")]
    private static partial void LogJobCheckFailed(ILogger logger, Exception exception);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Job {Path} {Problem}; `coordination jobs` shows its state")]
    private static partial void LogProblem(ILogger logger, string path, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Count} more jobs have failed, hang, are overdue or have an invalid entry")]
    private static partial void LogMore(ILogger logger, int count);

    private sealed class Check(JobMonitor monitor) : ITreeCheck
    {
        private readonly Queue<string> _found = new();
        private readonly Queue<string> _problems = new();
        private readonly Dictionary<string, int> _counts = [];
        private readonly ProblemLog _log = new(monitor._logged);
        private string? _lastInvalid;

        public int Visit(ReadOnlySpan<byte> parent, Znode node)
        {
            if (!MayBeJson(node.Data))
                return 0;
            int bytes = parent.Length + node.Name.Length + node.Data.Length;
            if (LooksLikeJob(node.Data))
                _found.Enqueue($"{Encoding.UTF8.GetString(parent)}/{Encoding.UTF8.GetString(node.Name)}");
            else if (node.Name.StartsWith(_problemPrefix))
                _problems.Enqueue($"{Encoding.UTF8.GetString(parent)}/{Encoding.UTF8.GetString(node.Name)}");
            if (parent.IsEmpty || !node.Name.SequenceEqual(_recordName))
                return bytes;
            // A record reveals a job whose state is overwritten.
            var state = node.Parent!.Data;
            if (!LooksLikeJob(state))
                _found.Enqueue(Encoding.UTF8.GetString(parent));
            return bytes + state.Length;
        }

        public async Task ExamineAsync(CancellationToken cancellationToken)
        {
            while (_found.TryDequeue(out string? path))
            {
                cancellationToken.ThrowIfCancellationRequested();
                foreach (string problem in monitor.Examine(path))
                {
                    _counts[problem] = _counts.GetValueOrDefault(problem) + 1;
                    _log.Add(path, problem);
                }
                // A job can have megabytes of JSON.
                await Task.Yield();
            }
            while (_problems.TryDequeue(out string? path))
            {
                cancellationToken.ThrowIfCancellationRequested();
                CountInvalid(path);
                await Task.Yield();
            }
        }

        public Task FinishAsync()
        {
            monitor.Publish(_counts, _log);
            return Task.CompletedTask;
        }

        public void Fail(Exception failure) => monitor.Fail(failure);

        // The problems of one job are neighbours in the walk.
        private void CountInvalid(string path)
        {
            string job = path[..path.LastIndexOf('/')];
            if (job == _lastInvalid || monitor.ReadProblem(path) is not { Error: { } error } problem)
                return;
            _lastInvalid = job;
            _counts[Invalid] = _counts.GetValueOrDefault(Invalid) + 1;
            _log.Add(job, $"{Invalid} {problem.Entry}: {error}");
        }
    }
}
