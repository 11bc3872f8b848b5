using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.Cluster.Tests.Histories.Logs;

namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>The records of all clients of a run, and its log.</summary>
internal sealed class RunHistory
{
    private static readonly TimeSpan s_maxClockGap = TimeSpan.FromMilliseconds(1);

    private readonly long _started;
    private readonly DateTimeOffset _startedAt;
    private readonly List<SessionHistory> _sessions = [];
    private readonly List<string> _violations = [];

    public RunHistory()
    {
        // Reads both clocks at nearly the same moment, even on a busy machine.
        do
        {
            _started = Stopwatch.GetTimestamp();
            _startedAt = DateTimeOffset.UtcNow;
        }
        while (Stopwatch.GetElapsedTime(_started) > s_maxClockGap);
    }

    /// <summary>A part of another history, with the log that it has to match.</summary>
    public RunHistory(RunHistory whole, IEnumerable<SessionHistory> sessions, CommittedLog log)
    {
        (_started, _startedAt) = (whole._started, whole._startedAt);
        _sessions.AddRange(sessions);
        Log = log;
        (MaxStaleness, HasOtherClients, BeginsWithNumbers) = (whole.MaxStaleness, whole.HasOtherClients, whole.BeginsWithNumbers);
    }

    /// <summary>The wall clock of a server can be wrong by multiples of this. A run with such steps has to be shorter.</summary>
    public static TimeSpan ClockStep { get; } = TimeSpan.FromHours(1);

    public IReadOnlyList<SessionHistory> Sessions => _sessions;

    public List<GrainHistory> GrainClients { get; } = [];

    /// <summary>The protocol violations of the servers.</summary>
    public IReadOnlyList<string> ProtocolViolations => _violations;

    /// <summary>The log after the end of the run.</summary>
    public CommittedLog Log { get; set; } = new([]);

    /// <summary>The writes that were lost with a database; null if there were none.</summary>
    public Loss? Loss { get; set; }

    /// <summary>The maximum age of a response compared with what other clients have received.</summary>
    public TimeSpan MaxStaleness { get; init; } = TimeSpan.MaxValue;

    /// <summary>Whether clients that are not recorded may write, outside the znodes of the recorded ones.</summary>
    public bool HasOtherClients { get; init; }

    /// <summary>Whether the first format level of the log supports numbered writes. No entry names that level.</summary>
    public bool BeginsWithNumbers { get; init; }

    public bool HasClockSteps { get; set; }

    /// <summary>Null if the end of dead sessions is not timed.</summary>
    public SessionBound? SessionBound { get; init; }

    public ConcurrentQueue<ServiceDemand> Demands { get; } = [];

    /// <summary>When the clients were stopped, after the last fault.</summary>
    public double StoppedAt { get; set; } = double.MaxValue;

    /// <summary>The current time, in milliseconds of the run.</summary>
    public double Now => Stopwatch.GetElapsedTime(_started).TotalMilliseconds;

    public IEnumerable<Operation> Operations => _sessions.SelectMany(session => session.Operations);

    /// <summary>Converts a timestamp of the stopwatch to milliseconds of the run.</summary>
    public double OfTimestamp(long timestamp) => Stopwatch.GetElapsedTime(_started, timestamp).TotalMilliseconds;

    /// <summary>Converts a time in the log to milliseconds of the run. Silos and clients share the clock of this machine.</summary>
    public double OfUnixTime(long milliseconds)
    {
        double time = milliseconds - _startedAt.ToUnixTimeMilliseconds(), step = ClockStep.TotalMilliseconds;
        return HasClockSteps ? time - (Math.Floor(time / step) * step) : time;
    }

    /// <summary>Converts milliseconds of the run to a time in the log.</summary>
    public long ToUnixTime(double milliseconds) => (long)milliseconds + _startedAt.ToUnixTimeMilliseconds();

    public void Add(SessionHistory session)
    {
        lock (_sessions)
            _sessions.Add(session);
    }

    public void AddProtocolViolation(string violation)
    {
        lock (_violations)
            _violations.Add(violation);
    }
}
