using System.Globalization;
using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.Simulation.MinuteSchedule;

namespace Coordination.Client.Tests.Jobs.Simulation;

/// <summary>A deliberate fault, which the model must detect.</summary>
public enum Sabotage
{
    None,
    GuessSuccess,
    IgnoreVersion,
    JumpCursor,
    HideProblems,
    IgnoreRequests,
    IgnoreTurns,
    ExtendSuccess,
    KeepSchedule,
    ForgetFirstTick,
    ForgetOldDates,
    ForgetDueTicks,
    KeepWaitAfterPause,
    KeepWaitWithoutInstance,
    IgnoreWaiters,
    MakeRemovalsFinal,
    MakeRemovalsReversible,
}

/// <summary>Runs the decisions of instances and operators on znodes in memory, for an hour. Other actors can run between the
/// decision of an instance and its commit. The simulation is also their clock.</summary>
internal sealed class JobSimulation(ICoordinationClient unused, int seed, Sabotage sabotage) : TimeProvider
{
    private const int FirstMinute = 20;
    private const int LastMinute = 80;

    private readonly Random _random = new(seed);
    private readonly List<SimulatedJob> _jobs = [];
    private int _now = FirstMinute;
    private int _slots = 1;
    private bool _isEvaluating;

    /// <summary>What has happened, in order.</summary>
    public List<(int Minute, string Job, string Event, int? Tick)> Trace { get; } = [];

    private bool HasFreeSlot => _jobs.Sum(static job => job.Options.Slots is null ? 0 : job.Snapshot.Children!.Count) < _slots;

    public override long GetTimestamp() => throw new BrokenRuleException("impure: it reads the clock");

    public override DateTimeOffset GetUtcNow() =>
        _isEvaluating ? throw new BrokenRuleException("impure: it reads the clock") : TimeOf(_now);

    public void Run()
    {
        CreateJobs();
        for (; _now < LastMinute; _now++)
        {
            for (int steps = 0; Step() || Chance(20); steps++)
            {
                JobModel.Require(steps < 5000, "starves: the instances never rest");
                if (steps < 8 && Chance(12))
                    Disturb(Pick(_jobs));
            }
            _jobs.ForEach(Check);
        }
    }

    private bool Chance(int percent) => _random.Next(100) < percent;

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private void Note(SimulatedJob job, string text, int? tick = null) => Trace.Add((_now, job.Path, text, tick));

    private void CreateJobs()
    {
        int count = _random.Next(2, 5);
        for (int index = 0; index < count; index++)
        {
            // A dependency on a later job can close a cycle.
            var dependencies = Enumerable.Range(0, count).Where(other => other != index && Chance(other < index ? 60 : 4));
            var options = new DistributedJobOptions
            {
                MissedTicks = (MissedTickPolicy)_random.Next(3),
                MissedAfter = TimeSpan.FromMinutes(_random.Next(1, 4)),
                Overlap = (OverlapPolicy)_random.Next(3),
                Retries = _random.Next(3),
                RetryDelay = TimeSpan.FromMinutes(_random.Next(4)),
                MaxTakeovers = _random.Next(3),
                TakeoverDelay = TimeSpan.FromMinutes(Chance(25) ? 2 : 0),
                KeptResults = Pick([1, 3, 10]),
                DependsOn = [.. dependencies.Select(static other => $"/{other}")],
                Slots = Chance(30) ? "slots" : null,
                TimeProvider = this,
            };
            _jobs.Add(new SimulatedJob($"/{index}", WithDates(options, percent: 15), new JobModel(options)));
        }
        foreach (var job in _jobs)
        {
            job.Dependencies.AddRange(_jobs.Where(other => job.Options.DependsOn.Contains(other.Path)));
            job.Model.Dependencies.AddRange(job.Dependencies.Select(static other => other.Model));
            Note(job, $"{job.Options.MissedTicks} {job.Options.Overlap} after [{string.Join(' ', job.Options.DependsOn)}]");
            job.Period = JobModel.MaxPeriod;
            // The others have their first deployment later.
            if (Chance(90))
                Deploy(job);
        }
    }

    private DistributedJobOptions WithDates(DistributedJobOptions options, int percent)
    {
        int first = Chance(percent) ? _random.Next(FirstMinute, FirstMinute + 25) : 1;
        int last = _random.Next(Math.Max(first, FirstMinute) + JobModel.MaxPeriod, LastMinute - 15);
        return options with { StartAt = TimeOf(first), EndAt = Chance(percent) ? TimeOf(last) : null };
    }

    private static (int First, int Last) DatesOf(SimulatedJob job) =>
        (MinuteOf(job.Options.StartAt!.Value), MinuteOf(job.Options.EndAt ?? DateTimeOffset.MaxValue));

    private void Deploy(SimulatedJob job, bool changesPeriod = true, bool changesDates = false)
    {
        job.Instances.ToList().ForEach(instance => Remove(job, instance));
        if (changesPeriod)
        {
            job.Period = _random.Next(1, JobModel.MaxPeriod + 1);
            Note(job, "period", job.Period);
        }
        if (changesDates)
        {
            job.Options = WithDates(job.Options, percent: 50);
            Note(job, $"dates {DatesOf(job)}");
        }
        AddInstance(job);
        AddInstance(job);
    }

    private DistributedJob Define(SimulatedJob job) =>
        new(unused, job.Path, new MinuteSchedule(job.Period), job.Options) { EntryVersion = $"{job.Period} {DatesOf(job)}" };

    private void AddInstance(SimulatedJob job) => job.Instances.Add(new SimulatedInstance(Define(job)));

    // The entry returns with the next instance, unchanged or after a deployment.
    private void LoseEntry(SimulatedJob job)
    {
        job.Instances.ToList().ForEach(instance => Remove(job, instance));
        bool mayBeFailure = Chance(70);
        bool isReversible = sabotage == Sabotage.MakeRemovalsReversible || (mayBeFailure && sabotage != Sabotage.MakeRemovalsFinal);
        var last = Define(job);
        if (JobRemoval.Plan(job.Snapshot, isReversible ? new ReturnableEntry(last, last.EntryVersion!) : null) is not { } removal)
            return;
        Note(job, mayBeFailure ? "incomplete configuration" : "deleted entry");
        job.Model.Remove(job.Period, DatesOf(job), mayBeFailure);
        job.Store(removal, GetUtcNow());
    }

    private void Remove(SimulatedJob job, SimulatedInstance instance)
    {
        bool isOrderly = Chance(50);
        Note(job, isOrderly ? "stop" : "crash");
        while (isOrderly && instance.Attempts.Count > 0)
            Finish(job, instance, 0, Chance(50) ? JobOutcome.Succeeded : null);
        foreach (var (entry, number, _) in instance.Attempts)
            job.Model.Interrupt(MinuteOf(entry.Tick), number, hasFailed: false, _now);
        job.Instances.Remove(instance);
        if (!job.Instances.Exists(static one => one.IsWaiter))
            job.Model.EndWaits();
        job.UpdateClaims();
    }

    /// <returns>False if all instances wait.</returns>
    private bool Step()
    {
        var ready = new List<(SimulatedJob Job, SimulatedInstance Instance, int Ended)>();
        foreach (var one in _jobs)
        {
            foreach (var each in one.Instances)
            {
                int index = each.Attempts.FindIndex(attempt => attempt.End <= _now);
                if (index >= 0 || each.Commit is not null || (!each.IsBusy && each.IsAwake()))
                    ready.Add((one, each, index));
            }
        }
        if (ready.Count == 0)
            return false;
        var (job, instance, ended) = Pick(ready);
        if (ended >= 0)
            Finish(job, instance, ended, Chance(80) ? JobOutcome.Succeeded : JobOutcome.Failed);
        else if (instance.Commit is { } commit)
            commit();
        else
            Decide(job, instance);
        return true;
    }

    private void Decide(SimulatedJob job, SimulatedInstance instance)
    {
        var snapshot = job.Snapshot;
        var inputs = new JobInputs(job.Path, ShowOwn(snapshot, instance));
        instance.Watched = [(job, snapshot)];
        instance.Knowledge = instance.Knowledge.Observing(snapshot, GetUtcNow(), TimeSpan.FromMinutes(_now), Guid.NewGuid());
        instance.Knowledge = instance.Knowledge with { IsWaiter = instance.IsWaiter };
        var step = Evaluate(inputs, instance.Knowledge);
        for (; step is not (JobStep.Write or JobStep.Choose); step = Evaluate(inputs, instance.Knowledge))
        {
            if (step is JobStep.ReadSlots)
                inputs.Slots = HasFreeSlot ? (new FreeSlot("/slots", 0, 0), null) : (null, new Obstacle("a slot"));
            else if (step is JobStep.ReadWaiters)
                inputs.HasWaiter = HasWaiter(job);
            else
                instance.Read(step, inputs, _jobs, Show);
        }
        if (sabotage == Sabotage.IgnoreRequests && step is JobStep.Write { Claim: not null, Until: not null })
            step = new JobStep.Choose([], TimeOf(_now + 1));
        if (DueWaits.ContinueAfter(step, snapshot))
        {
            instance.IsWaiter = true;
            foreach (var wait in snapshot.Control.Waits)
                job.Model.Wait(MinuteOf(wait.Tick), isNew: false, _now);
        }
        if (step is JobStep.Write write)
        {
            Prepare(job, instance, snapshot, write);
            return;
        }
        instance.Confirm(step, snapshot);
        var until = ((JobStep.Choose)step).Until;
        instance.IsAwake = () => until <= GetUtcNow() || (inputs.Slots is not null && HasFreeSlot) || instance.HasEvent;
    }

    private JobSnapshot ShowOwn(JobSnapshot job, SimulatedInstance instance) => (sabotage, job.State) switch
    {
        (Sabotage.IgnoreTurns, _) => job with { Record = job.Record with { IsFillNext = false } },
        (Sabotage.ForgetOldDates, { } state) => job with { State = state with { Dates = instance.Job.Dates } },
        (Sabotage.ForgetDueTicks, { } state) when state.Dates != instance.Job.Dates =>
            job with { State = state with { Dates = new JobDates(EndAt: state.Cursor) } },
        _ => job,
    };

    private bool HasWaiter(SimulatedJob job)
    {
        bool exists = job.Instances.Exists(static one => one.IsWaiter);
        Note(job, exists ? "continued wait" : "ended wait");
        return sabotage == Sabotage.KeepWaitWithoutInstance || (exists && sabotage != Sabotage.IgnoreWaiters);
    }

    private JobStep Evaluate(JobInputs inputs, JobInstance instance)
    {
        _isEvaluating = true;
        var step = JobEvaluator.Evaluate(inputs, instance, TimeOf(_now)).Step;
        if (step is JobStep.Write write)
        {
            bool isSame = JobEvaluator.Evaluate(inputs, instance, TimeOf(_now)).Step is JobStep.Write again
                && again.Claim == write.Claim && again.RetryAt == write.RetryAt && again.Results.SequenceEqual(write.Results);
            JobModel.Require(isSame, "impure: the same inputs lead to another write");
        }
        _isEvaluating = false;
        return step;
    }

    private JobSnapshot Show(JobSnapshot dependency) => sabotage != Sabotage.GuessSuccess ? dependency : dependency with
    {
        Record = dependency.Record with
        {
            Ranges = [.. dependency.Record.Ranges.Select(static range =>
                range.State == TickState.Dropped ? range with { State = TickState.Succeeded } : range)],
        },
    };

    // The dependencies count as the instance has read them.
    private void Prepare(SimulatedJob job, SimulatedInstance instance, JobSnapshot snapshot, JobStep.Write write)
    {
        var change = TickRecorder.Apply(instance.Job, snapshot, write, GetUtcNow());
        bool mayStart = write.Claim is not { Attempt: 1 } first || job.Model.MayStart(MinuteOf(first.Tick));
        bool wasWaiting = write.Claim is { } waited && job.Model.IsWaiting(MinuteOf(waited.Tick));
        bool isCertain = job.IsCertain;
        bool wasReady = isCertain && change.Results is [var result, ..] && job.Model.IsReady(MinuteOf(result.Tick));
        instance.IsAwake = static () => true;
        instance.Commit = () =>
        {
            instance.Commit = null;
            bool isOutdated = job.Snapshot.Znode.Version != snapshot.Znode.Version && sabotage != Sabotage.IgnoreVersion;
            if (isOutdated || (write.Slot is not null && !HasFreeSlot))
                return;
            instance.Confirm(write, snapshot);
            job.Model.SetSchedule(job.Period, DatesOf(job), _now);
            if (change.State.Excluded?.Any(gap => change.State.Next <= gap.After) == true)
                Note(job, "due before excluded");
            Report(job, sabotage == Sabotage.JumpCursor && write.Claim is not null ? [] : change.Results, wasReady);
            if (write.Claim is { } claim)
            {
                long number = change.Control.RunOf(claim.Tick).Number;
                Note(job, claim.Attempt > 1 ? "restart" : number == 0 ? "start" : "requested start", MinuteOf(claim.Tick));
                JobModel.Require(mayStart, "too early: before the success of a dependency");
                JobModel.Require(job.Options.Slots is null || HasFreeSlot, "too early: without a slot");
                // The last other waiter can stop between the decision and its commit.
                if (wasWaiting)
                    job.Model.Wait(MinuteOf(claim.Tick), isNew: true, _now);
                job.Model.Start(MinuteOf(claim.Tick), number, claim.Attempt, write.Until is { } end ? MinuteOf(end) : null, _now);
                if (claim.Attempt == 1 || number > 0)
                    job.Model.CheckTurns(number, isCertain);
                instance.Attempts.Add((claim, number, _now + Pick([0, 0, 0, 0, 0, 1, 1, 2, 6])));
            }
            foreach (var wait in change.Control.Waits.Where(wait => snapshot.Control.WaitOf(wait.Tick) is null))
                job.Model.Wait(MinuteOf(wait.Tick), isNew: true, _now);
            job.Store(change, GetUtcNow());
        };
    }

    private void Finish(SimulatedJob job, SimulatedInstance instance, int index, JobOutcome? outcome)
    {
        var (entry, number, _) = instance.Attempts[index];
        instance.Attempts.RemoveAt(index);
        var result = outcome is null ? null : entry.ToResult(outcome.Value, GetUtcNow(), null);
        var ended = instance.Knowledge with { Ended = new AttemptEnd(entry, result, followsSchedule: true) };
        var write = (JobStep.Write)Evaluate(new JobInputs(job.Path, job.Snapshot), ended);
        var change = TickRecorder.Apply(instance.Job, job.Snapshot, write, GetUtcNow());
        if (change.Results.Count == 0)
        {
            Note(job, outcome is null ? "release" : "retry", MinuteOf(entry.Tick));
            job.Model.Interrupt(MinuteOf(entry.Tick), number, outcome is not null, _now);
        }
        Report(job, change.Results, wasReady: true);
        job.Store(change, GetUtcNow());
    }

    private void Report(SimulatedJob job, IEnumerable<JobResult> results, bool wasReady)
    {
        foreach (var result in results)
        {
            Note(job, result.Message ?? result.Outcome.ToString(), MinuteOf(result.Tick));
            if (result.Outcome != JobOutcome.Skipped)
                job.Model.End(MinuteOf(result.Tick), result.Run, result.Outcome == JobOutcome.Succeeded);
            else if (result.Run == 0)
                job.Model.Skip(MinuteOf(result.FirstTick), MinuteOf(result.Tick), result.Message!, wasReady, _now);
        }
    }

    private void Disturb(SimulatedJob job)
    {
        int choice = _random.Next(23);
        if (job.Instances.Count == 0 && Chance(50))
            AddInstance(job);
        else if (choice == 0)
            Deploy(job);
        else if (choice == 1)
            job.Instances.ToList().ForEach(instance => Remove(job, instance));
        else if (choice == 2 && job.Instances.Count > 0)
            Remove(job, Pick(job.Instances));
        else if (choice == 3)
            AddInstance(job);
        else if (choice == 4)
            _slots = _random.Next(4);
        else if (choice is 5 or 6)
            Deploy(job, changesPeriod: Chance(20), changesDates: true);
        else if (choice == 7)
            LoseEntry(job);
        else if (_jobs.TrueForAll(static one => one.Snapshot.State is { IsRemoved: false }))
            Operate(job);
    }

    private void Operate(SimulatedJob job)
    {
        int[] ticks =
        [
            _random.Next(FirstMinute - 10, _now + 1), .. job.Results.TakeLast(2).Select(static result => MinuteOf(result.Tick)),
            .. job.Snapshot.Control.Waits.Select(static wait => MinuteOf(wait.Tick)),
            .. job.Snapshot.Record.Retries.Select(static retry => MinuteOf(retry.Run.Tick)),
        ];
        int tick = Pick(ticks);
        string command = job.Model.IsPaused && Chance(50) ? "pause"
            : Pick(["pause", "run", "rerun", "dependents", "fill", "fill", "force", "mark", "cancel"]);
        try
        {
            Send(job, command, tick);
            Note(job, command, tick);
        }
        catch (InvalidOperationException rejection) when (rejection.Message.Contains(job.Path, StringComparison.Ordinal))
        {
            Note(job, "rejected", tick);
        }
    }

    private void Send(SimulatedJob job, string command, int tick)
    {
        var (commands, time, now) = (job.Commands, TimeOf(tick), GetUtcNow());
        switch (command)
        {
            case "pause":
                job.Model.IsPaused = !job.Model.IsPaused;
                job.Model.EndWaits();
                var pause = commands.Pause(job.Model.IsPaused);
                job.Store(sabotage == Sabotage.KeepWaitAfterPause ? WithReleasedWaits(pause, job.Snapshot) : pause, now);
                break;
            case "run":
                Request(job, new RunRequest(now, now, false));
                break;
            case "rerun":
                Request(job, commands.RerunOf(time));
                break;
            case "fill":
                Request(job, commands.RangeOf(time, time.AddMinutes(_random.Next(15))));
                break;
            case "dependents":
                var runs = new DependentRuns(
                    [commands, .. _jobs.Where(other => other != job).Select(static other => other.Commands)],
                    _jobs.SelectMany(static one => one.Options.DependsOn, static (one, path) => (path, one.Path))
                        .ToLookup(static edge => edge.path, static edge => edge.Path),
                    static text => new MinuteSchedule(int.Parse(text, CultureInfo.InvariantCulture))).Plan(commands.RerunOf(time));
                _jobs.ForEach(one => Request(one, [.. runs[one.Path]]));
                break;
            case "force":
                job.Store(commands.Force(time), now);
                job.Model.Force(tick);
                break;
            case "mark":
                var mark = commands.Mark(
                    time, Chance(50) ? null : time.AddMinutes(_random.Next(1, 10)), new MinuteSchedule(job.Period), now);
                JobModel.Require(mark.Results[^1].Tick >= time, "too early: a tick before the range was marked");
                job.Model.Mark(MinuteOf(mark.Results[^1].Tick), MinuteOf(mark.Results[^1].NextTick!.Value));
                job.Store(mark, now);
                break;
            default:
                bool isAll = Chance(30);
                job.Store(commands.Cancel(isAll ? null : time), now);
                job.Model.Cancel(isAll ? null : tick);
                break;
        }
    }

    private static JobChange WithReleasedWaits(JobChange change, JobSnapshot job) => change with
    {
        Control = change.Control with { Waits = [.. job.Control.Waits.Select(static wait => wait with { HasWaiters = false })] },
    };

    private void Request(SimulatedJob job, params RunRequest[] requests)
    {
        job.Store(job.Commands.Request(requests), GetUtcNow());
        foreach (var request in requests)
            job.Model.Request(MinuteOf(request.First), MinuteOf(request.Last), request.IsRange);
    }

    private void Check(SimulatedJob job)
    {
        if (job.Snapshot.State is null)
            return;
        if (job.IsCertain && job.Instances.Exists(static one => !one.IsBusy) && (job.Options.Slots is null || HasFreeSlot))
            job.Model.CheckIdle(_now);
        var status = JobEvaluator.StatusOf(job.Path, job.Snapshot, GetUtcNow());
        job.Model.CheckReport(status.IsHanging || (status.IsOverdue && sabotage != Sabotage.HideProblems), _now);
        var states = new TickState?[JobModel.Never];
        foreach (var period in status.Periods)
            states.AsSpan(MinuteOf(period.From)..MinuteOf(period.Until)).Fill(period.State);
        for (int minute = 0; minute < states.Length; minute++)
        {
            if (states[minute] != job.Model.StateAt(minute))
                throw new BrokenRuleException($"{job.Path} has '{states[minute]}' at {minute}, not '{job.Model.StateAt(minute)}'");
        }
    }
}
