using Coordination.Simulation.Tests.Clusters.Faults;
using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>The latency and the faults between the silos and the database.</summary>
internal sealed class DatabaseNetwork(Simulator simulator, SimulationShape shape)
{
    private static readonly TimeSpan _minDetectionTime = TimeSpan.FromMilliseconds(1300);

    private readonly Dictionary<int, TimeSpan> _cutUntil = [];
    private readonly Dictionary<int, TimeSpan> _lossyUntil = [];
    private readonly Dictionary<(FaultKind, int), TimeSpan> _faultyUntil = [];
    private readonly List<(TimeSpan Start, TimeSpan End)> _outages = [];
    private TimeSpan _downUntil;
    private TimeSpan _slowUntil;
    private TimeSpan _stalledUntil;

    /// <summary>The proportion of calls that time out, instead of failing at once, while a silo is disconnected.</summary>
    public double SilentShare => 0.3;

    /// <summary>The proportion of lost statements that are executed later.</summary>
    public double LateShare => 0.3;

    /// <summary>Replaces the answers to questions for the commits of early rows; null for the true answers.</summary>
    public Func<LogTail>? CommitAnswer { get; set; }

    /// <summary>The number of these questions.</summary>
    public int CommitQuestions { get; set; }

    /// <summary>Disconnects the database from all silos.</summary>
    public void TakeDown(TimeSpan length)
    {
        var end = simulator.Now + length;
        if (_downUntil > simulator.Now)
            _outages[^1] = (_outages[^1].Start, end > _downUntil ? end : _downUntil);
        else
            _outages.Add((simulator.Now, end));
        _downUntil = _outages[^1].End;
    }

    /// <summary>Whether a session may be expired now. It may not during an outage of the database, or before its client has had a
    /// complete timeout to reconnect after one, unless that client has had much more time between the outages.</summary>
    /// <param name="timeout">The session timeout.</param>
    /// <param name="heard">When the client was last heard.</param>
    public bool AllowsExpiration(TimeSpan timeout, TimeSpan heard)
    {
        double unavailable = _outages.Sum(outage => Math.Max(0, Math.Min(outage.End.TotalSeconds, simulator.Now.TotalSeconds)
            - Math.Max(outage.Start.TotalSeconds, heard.TotalSeconds)));
        // Silos measure the additional time in whole heartbeats, and round at each outage.
        if ((simulator.Now - heard - timeout).TotalSeconds - unavailable >= Math.Max(5, shape.Lease.TotalSeconds) / 2)
            return true;
        // A silo needs some time to detect an outage.
        var detectionTime = _minDetectionTime + 2 * shape.Tick;
        return _outages.TrueForAll(outage => simulator.Now <= outage.Start + detectionTime
            || outage.End <= outage.Start + detectionTime || simulator.Now >= outage.End + timeout);
    }

    /// <summary>Disconnects the database from a silo.</summary>
    public void Cut(int silo, TimeSpan length) => _cutUntil[silo] = simulator.Now + length;

    /// <summary>Loses some of a silo's calls.</summary>
    public void Disturb(int silo, TimeSpan length) => _lossyUntil[silo] = simulator.Now + length;

    public void Inject(FaultKind kind, int silo, TimeSpan length) => _faultyUntil[(kind, silo)] = simulator.Now + length;

    public bool Has(FaultKind kind, int silo) => _faultyUntil.GetValueOrDefault((kind, silo)) > simulator.Now;

    public void Slow(TimeSpan length) => _slowUntil = simulator.Now + length;

    /// <summary>Holds back the appends of all silos, as a busy disk does. Reads continue.</summary>
    public void StallCommits(TimeSpan length) => _stalledUntil = simulator.Now + length;

    public TimeSpan CommitDelay => _stalledUntil > simulator.Now ? _stalledUntil - simulator.Now : TimeSpan.Zero;

    /// <summary>Ends all faults.</summary>
    public void Clear()
    {
        _cutUntil.Clear();
        _lossyUntil.Clear();
        _faultyUntil.Clear();
        if (_downUntil > simulator.Now)
            _outages[^1] = (_outages[^1].Start, simulator.Now);
        _downUntil = _slowUntil = _stalledUntil = TimeSpan.Zero;
    }

    public bool IsCut(int silo) => _downUntil > simulator.Now || _cutUntil.GetValueOrDefault(silo) > simulator.Now;

    public double LossOf(int silo) => _lossyUntil.GetValueOrDefault(silo) > simulator.Now ? 0.1 : 0;

    /// <summary>An upper bound for the duration of a call.</summary>
    public TimeSpan MaxCall => shape.MaxFailureDelay + TimeSpan.FromSeconds(10);

    /// <summary>The latency in one direction.</summary>
    public TimeSpan Latency()
    {
        var max = _slowUntil > simulator.Now ? 100 * shape.DatabaseLatency : shape.DatabaseLatency;
        return simulator.Between(max / 10, max);
    }

    /// <summary>The time until a silo reports a lost call.</summary>
    public TimeSpan FailureDelay() => simulator.Between(TimeSpan.FromMilliseconds(1), shape.MaxFailureDelay);
}
