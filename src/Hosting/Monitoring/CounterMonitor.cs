using System.Text;
using Coordination.Engine.Tree;
using Coordination.Hosting.Diagnosing;
using Coordination.Inspection;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Background;
using Coordination.Storage;

namespace Coordination.Hosting.Monitoring;

/// <summary>Reports znodes whose counters of 32 bits approach their overflow, which breaks the recipes of most clients.</summary>
internal sealed partial class CounterMonitor(BackgroundTasks tasks, ILogger<CounterMonitor> logger) : IChecks
{
    private const uint MinReported = 1 << 30;

    private readonly BackgroundTask _task = tasks.Get("check of the counters");
    private HashSet<(string Path, string Problem)> _logged = [];
    private volatile int _count;

    // Any client can read the findings, so they name no path.
    public IEnumerable<Finding> Find(string address) => _count == 0 ? [] :
    [
        Finding.Warning(
            Causes.HighCounter, "Counters of znodes approach their overflow at 2^31, or have passed it.",
            $"Sequence counters and versions above 2^30: {Amounts.Count(_count)}. After the overflow, locks and queues of most "
            + "clients lose their order.",
            "The silo's log names the znodes. Stop their clients, delete the znodes, and create them again."),
    ];

    public ITreeCheck BeginCheck() => new Check(this, logger);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The {Counter} of {Path} has passed 2^30, and overflows at 2^31")]
    private static partial void LogHighCounter(ILogger logger, string counter, string path);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot check the counters of znodes; retrying")]
    private static partial void LogCounterCheckFailed(ILogger logger, Exception exception);

    private sealed class Check(CounterMonitor monitor, ILogger logger) : ITreeCheck
    {
        private readonly ProblemLog _log = new(monitor._logged);
        private int _count;

        public int Visit(ReadOnlySpan<byte> parent, Znode node)
        {
            // The walk omits the root, which always has this child.
            if (parent.IsEmpty && node.Name.SequenceEqual("zookeeper"u8))
                node = node.Parent!;
            bool hasHighSequence = (uint)node.CreatedChildren >= MinReported;
            bool hasHighVersion = (uint)node.Version >= MinReported;
            // An operator cannot delete the silos' own znodes, and no recipe uses them.
            if (!(hasHighSequence || hasHighVersion) || parent.StartsWith("/zookeeper/"u8))
                return 0;
            string path = $"{Encoding.UTF8.GetString(parent)}/{Encoding.UTF8.GetString(node.Name)}";
            if (hasHighSequence)
                Add(path, "sequence counter");
            if (hasHighVersion)
                Add(path, "version");
            return path.Length;
        }

        public Task ExamineAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task FinishAsync()
        {
            monitor._count = _count;
            foreach (var (path, counter) in _log.TakeNew())
                LogHighCounter(logger, counter, Printable.Line(path));
            monitor._logged = _log.Logged;
            monitor._task.Succeeded();
            return Task.CompletedTask;
        }

        public void Fail(Exception failure)
        {
            monitor._task.Failed(failure.GetType().Name);
            LogCounterCheckFailed(logger, failure);
        }

        private void Add(string path, string counter)
        {
            _count++;
            _log.Add(path, counter);
        }
    }
}
