using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Jobs.Simulation;

/// <summary>The rules of the manual for one job, in whole minutes. It shares no logic with the client: it remembers for each minute
/// which run covers it.</summary>
internal sealed class JobModel(DistributedJobOptions options)
{
    public const int Never = 128;
    public const int MaxPeriod = 7;

    private readonly Run?[] _cover = new Run?[Never];
    private readonly Dictionary<(int Tick, long Number), Run> _open = [];
    private readonly HashSet<(int, long)> _results = [];
    private readonly List<(int Tick, int Until, bool IsFill)> _owed = [];
    private readonly SortedSet<int> _scheduled = [];
    private readonly HashSet<int> _forced = [];
    private readonly HashSet<int> _cancelled = [];
    private readonly HashSet<int> _excluded = [];
    private readonly HashSet<int> _waiting = [];
    private (int First, int Last) _dates = (1, Never);
    private bool _hasHadDates;
    private bool _isRemovalReversible;
    private int _period;
    private int _next = Never;
    private int _passedOver;
    private int _first;
    private int? _lastEnded;

    public List<JobModel> Dependencies { get; } = [];

    public bool IsPaused { get; set; }

    public bool IsRemoved { get; private set; }

    /// <summary>No tick up to this minute can start any more.</summary>
    public int Cursor { get; set; }

    public static void Require(bool condition, string rule)
    {
        if (!condition)
            throw new BrokenRuleException(rule);
    }

    public TickState? StateAt(int minute) => _cover[minute]?.State;

    public bool IsReady(int tick) => Dependencies.TrueForAll(other => other.Serves(tick, Multiple(tick)));

    public bool IsWaiting(int tick) => _waiting.Contains(tick);

    public bool MayStart(int tick) => _forced.Contains(tick) || IsReady(tick);

    public void SetSchedule(int period, (int First, int Last) dates, int now)
    {
        bool isUnchanged = period == _period && dates == _dates;
        bool startsAgain = IsRemoved && !(isUnchanged && _isRemovalReversible);
        IsRemoved = false;
        if (isUnchanged && !startsAgain)
            return;
        // The time of a removal stays unknown.
        var (old, oldDates, isSamePeriod) = (startsAgain ? Never : _next, _dates, period == _period && !startsAgain);
        (_period, _dates) = (period, dates);
        _hasHadDates |= dates != (1, Never);
        // A rollback continues with the tick that the withdrawn schedule had replaced.
        int resumed = NextDue(Cursor);
        bool isRollback = resumed < Never && _cover[resumed]?.Change?.Tick == resumed;
        if (dates != oldDates)
            _excluded.UnionWith(Enumerable.Range(0, now + 1).Where(minute => minute < oldDates.First || minute > oldDates.Last));
        _next = isSamePeriod || isRollback ? NextDue(Cursor) : After(now);
        if (_cover.All(static run => run is null))
            _first = Math.Min(old, _next);
        if (old != _next)
            Array.Clear(_cover, _next, Never - _next);
        // The expected tick moves to the nearest new one. It is lost if that has passed since the last run.
        int nearest = Enumerable.Range(1, Never - 1).Where(IsTick).MinBy(tick => Math.Abs(tick - old));
        int? lastRun = _open.Where(static one => one.Value.TakesRoom).Select(static one => (int?)one.Key.Tick)
            .Append(_lastEnded).Max();
        bool isLost = old <= now || (!isSamePeriod && lastRun < nearest && nearest <= now);
        bool isRemoved = _next == Never
            || (lastRun is { } run && (old - run <= _next - old || (IsTick(run) && After(run) == _next)));
        int standIn = isRemoved ? Array.FindLastIndex(_cover, old - 1, static one => one?.Change is null) : _next;
        bool isDropped = isLost || StateAt(old - 1) == TickState.Dropped;
        CoverUnknown(old, _next, isDropped ? new Run(TickState.Dropped) : new Run(TickState.Skipped) { Change = (old, standIn) });
        var kept = _owed.Where(one => !one.IsFill || IsTick(one.Tick)).ToList();
        _owed.Clear();
        _owed.AddRange(kept.Select(one => one with { Until = Math.Min(one.Until, After(one.Tick)) }));
    }

    /// <summary>The job's entry has gone. If that may be a failure of its provider, the same entry returns as after an
    /// outage.</summary>
    public void Remove(int period, (int First, int Last) dates, bool mayBeFailure)
    {
        IsRemoved = true;
        _isRemovalReversible = mayBeFailure && period == _period && dates == _dates;
        _waiting.Clear();
    }

    /// <summary>An instance waits for a tick. It can begin to do so only if the wait is new, or the tick is not late.</summary>
    public void Wait(int tick, bool isNew, int now)
    {
        if (!IsPaused && (isNew || !IsLate(tick, now) || _forced.Contains(tick)))
            _waiting.Add(tick);
    }

    /// <summary>The job is paused, or its last waiting instance has ended.</summary>
    public void EndWaits() => _waiting.Clear();

    public void Request(int first, int last, bool isFill)
    {
        foreach (int tick in Enumerable.Range(first, last - first + 1).Where(tick => !isFill || IsTick(tick)))
        {
            // A fill covers the period of its tick. Another run covers at least the tick itself.
            _owed.Add((tick, isFill ? After(tick) : tick + 1, isFill));
        }
    }

    public void Force(int tick)
    {
        _forced.Add(tick);
        if (_owed.RemoveAll(one => one.Tick == tick && one.IsFill) > 0)
            _owed.Add((tick, tick + 1, true));
    }

    public void Cancel(int? tick)
    {
        _cancelled.Add(tick ?? _next);
        _waiting.RemoveWhere(one => tick is null || one == tick);
        _owed.RemoveAll(one => tick is null || one.Tick == tick);
    }

    public void Mark(int tick, int until)
    {
        Require(_cover[tick..until].All(static run => run?.State != TickState.Started), "two results: a started run was marked");
        if (tick == _next)
            Pass(tick, tick);
        Require(until <= _next, "too early: future ticks were marked");
        _owed.RemoveAll(one => tick <= one.Tick && one.Tick < until);
        Array.Fill(_cover, new Run(TickState.Succeeded), tick, until - tick);
        _lastEnded = _lastEnded >= until ? _lastEnded : tick;
    }

    /// <summary>An attempt starts. Only a rerun names the end of its time.</summary>
    public void Start(int tick, long number, int attempt, int? until, int now)
    {
        Require(tick <= now, "too early: before its time");
        Require(!_results.Contains((tick, number)), "two results: a run started after its result");
        if (attempt == 1 && number == 0)
            CheckFresh(tick, now);
        if (attempt == 1)
            Open(tick, number, until);
        _waiting.Remove(tick);
        var run = _open[(tick, number)];
        Require(!run.IsOwned, "two results: a run has two owners");
        Require(run.RetryAt <= now, "too early: before the delay of a retry");
        Require(
            options.Overlap == OverlapPolicy.Allow || _open.Values.All(other => other == run || !other.TakesRoom),
            "too early: beside another run");
        run.IsOwned = true;
        run.TakesRoom = true;
    }

    /// <summary>An attempt ends without a result.</summary>
    public void Interrupt(int tick, long number, bool hasFailed, int now)
    {
        var run = _open[(tick, number)];
        run.IsOwned = false;
        if (!hasFailed)
            return;
        run.Failures++;
        Require(run.Failures <= options.Retries, "too many retries");
        run.RetryAt = now + ((int)options.RetryDelay.TotalMinutes << (run.Failures - 1));
        run.TakesRoom = number == 0;
    }

    public void End(int tick, long number, bool hasSucceeded)
    {
        Require(_results.Add((tick, number)), "two results for a run");
        Require(_open.Remove((tick, number), out var run), "two results: the run has not started");
        run!.State = hasSucceeded ? TickState.Succeeded : TickState.Failed;
        _lastEnded = Math.Max(_lastEnded ?? tick, tick);
    }

    public void Skip(int first, int last, string reason, bool wasReady, int now)
    {
        double tolerance = options.MissedAfter.TotalMinutes;
        bool isReplaced = reason == "missed" && options.MissedTicks == MissedTickPolicy.RunLatest;
        bool isPremature = reason.EndsWith("had not begun", StringComparison.Ordinal);
        bool isStated = reason switch
        {
            "missed" when isReplaced => now - first > tolerance && NextDue(last) <= now,
            "missed" => options.MissedTicks == MissedTickPolicy.Skip && now - last >= tolerance,
            "an earlier tick was running" => options.Overlap == OverlapPolicy.Skip && last <= now,
            "cancelled by an operator" => first == last && _cancelled.Contains(first),
            _ when isPremature => first == last && !wasReady && Dependencies.Exists(other => other.HadNotBegun(first)),
            _ => first == last && !wasReady && options.MissedTicks != MissedTickPolicy.RunAll && NextDue(last) <= now,
        };
        Require(isStated, "lost: no policy skips the tick");
        Require(reason != "missed" || !_waiting.Contains(first), "lost: a waiting tick counts as missed");
        Pass(first, last);
        if (isPremature)
            _first = _next;
        CoverUnknown(first, _next, new Run(TickState.Skipped) { Replacement = isReplaced ? (_next, Multiple(_next)) : null });
    }

    /// <summary>Called at each start, with whether the dependencies are certain.</summary>
    public void CheckTurns(long number, bool isCertain)
    {
        _passedOver = number == 0 && isCertain && HasReadyRequest() ? _passedOver + 1 : 0;
        Require(_passedOver <= 2, "starves: the schedule displaces a request");
    }

    /// <summary>Called when an instance could run something, and does not.</summary>
    public void CheckIdle(int now)
    {
        Require(
            _open.Values.All(run => run.IsOwned || !run.TakesRoom || run.RetryAt > now) || options.TakeoverDelay > TimeSpan.Zero,
            "starves: a takeover");
        if (options.Overlap != OverlapPolicy.Allow && _open.Values.Any(static run => run.TakesRoom))
            return;
        Require(!HasReadyRequest(), "starves: a request");
        Require(IsPaused || _next > now || IsOpen(_next) || !IsReady(_next), "starves: a due tick");
        Require(
            _open.All(one => one.Value.RetryAt > now || _open.Any(same => same.Key.Tick == one.Key.Tick && same.Value.TakesRoom)),
            "starves: a retry");
    }

    public void CheckReport(bool isReported, int now)
    {
        bool isLate = now - _next > MaxPeriod + 1 && NextDue(_next) != Never && NextDue(_next) == After(_next);
        bool isRetried = _open.Any(one => one.Key.Number == 0 && one.Value.RetryAt > now && now - one.Key.Tick > 1);
        Require(isReported || IsPaused || IsRemoved || !(isLate || isRetried), "unreported: a late tick");
    }

    private void CheckFresh(int tick, int now)
    {
        Require(!_excluded.Contains(tick), "stale: earlier dates have excluded the tick");
        bool isMissed = IsLate(tick, now) && options.MissedTicks switch
        {
            MissedTickPolicy.RunLatest => NextDue(tick) <= now,
            var policy => policy == MissedTickPolicy.Skip,
        };
        Require(!isMissed || _waiting.Contains(tick) || _forced.Contains(tick), "stale: a missed tick has started");
    }

    private void Open(int tick, long number, int? until)
    {
        int end = number == 0 ? NextDue(tick) : After(tick);
        if (number == 0)
        {
            Require(!IsPaused, "too early: during a pause");
            Pass(tick, tick);
        }
        else
        {
            // A rerun can cover the time that its tick had under an earlier schedule.
            int bound = Math.Max(Math.Max(end, tick + MaxPeriod), _scheduled.FirstOrDefault(later => later > tick, Never));
            Require(!(until > bound) || _hasHadDates, "too early: a rerun covers other ticks");
            end = Math.Min(until ?? end, tick < _next ? _next : Never);
            _owed.RemoveAll(one => one.Tick == tick);
        }
        _forced.Remove(tick);
        var run = new Run(TickState.Started);
        Require(_open.TryAdd((tick, number), run), "two results: a run started twice");
        Array.Fill(_cover, run, tick, end - tick);
    }

    private void Pass(int first, int last)
    {
        Require(first >= _next, "two results: a tick was due twice");
        Require(first == _next, "lost: a tick has neither run nor been skipped");
        _scheduled.Add(first);
        _next = NextDue(last);
    }

    private bool Serves(int time, int nextOfDependent) =>
        time < _next && !_owed.Exists(one => one.Tick <= time && time < one.Until) && _cover[time] switch
        {
            { Change: var (tick, standIn) } => (standIn > time || Cursor >= tick) && Serves(standIn, nextOfDependent),
            { Replacement: var (tick, next) } => tick > time && next <= nextOfDependent && Serves(tick, nextOfDependent),
            var run => run?.State == TickState.Succeeded,
        };

    private bool HadNotBegun(int time) => time < _first || _cover[time]?.Change?.StandIn < _first;

    private bool HasReadyRequest() => _owed.Exists(one => !IsOpen(one.Tick) && IsReady(one.Tick));

    private bool IsOpen(int tick) => _open.Keys.Any(run => run.Tick == tick);

    private bool IsTick(int minute) => After(minute - 1) == minute;

    private int Multiple(int after) => ((after / _period) + 1) * _period;

    private bool IsLate(int tick, int now) => now - tick > options.MissedAfter.TotalMinutes;

    private int After(int minute) => Multiple(Math.Max(minute, _dates.First - 1)) is var tick && tick <= _dates.Last ? tick : Never;

    private int NextDue(int minute) => After(minute) is var tick && _excluded.Contains(tick) ? NextDue(tick) : tick;

    private void CoverUnknown(int from, int until, Run? run)
    {
        for (int minute = from; minute < until; minute++)
            _cover[minute] ??= run;
    }

    private sealed class Run(TickState state)
    {
        public TickState State { get; set; } = state;

        public (int Tick, int Next)? Replacement { get; init; }

        /// <summary>The tick that a new schedule lacks, and the minute that serves its dependents.</summary>
        public (int Tick, int StandIn)? Change { get; init; }

        public bool IsOwned { get; set; }

        public bool TakesRoom { get; set; }

        public int Failures { get; set; }

        public int RetryAt { get; set; }
    }
}

internal sealed class BrokenRuleException(string message) : Exception(message);
