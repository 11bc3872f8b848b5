using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.Simulation.JobModel;
using static Coordination.Client.Tests.Jobs.Simulation.MinuteSchedule;

namespace Coordination.Client.Tests.Jobs.Simulation;

/// <summary>Deploys a workflow for the first time, and then other schedules beside the running ones. Each is completed or rolled
/// back, and each instance has its own clock. <see cref="JobModel"/> knows only one schedule at a time, so the checks here use
/// the runs and the live instances instead.</summary>
internal sealed class DeploymentSimulation(ICoordinationClient unused, int seed, Sabotage sabotage)
{
    private const int LastDeployment = 60;
    private const int LastMinute = 110;
    private const int MaxSkewSeconds = 90;

    private readonly Random _random = new(seed);
    private readonly List<SimulatedJob> _jobs = [];
    private readonly HashSet<(string Path, DateTimeOffset Tick)> _started = [];
    private int _now = 20;

    public List<(int Minute, string Job, string Event, int? Tick)> Trace { get; } = [];

    public void Run()
    {
        CreateJobs();
        for (; _now < LastMinute; _now++)
        {
            _jobs.FindAll(_ => _now == LastDeployment || (_now < LastDeployment && _random.Next(5) == 0)).ForEach(Deploy);
            for (int steps = 0; Step(); steps++)
                Require(steps < 5000, "starves: the instances never rest");
            _jobs.ForEach(ForceAfterDroppedTick);
        }
        foreach (var job in _jobs)
        {
            var state = job.Snapshot.State!;
            Require(state.Last?.Tick > TimeOf(LastMinute - (3 * MaxPeriod)), $"blocked: {job.Path}");
            Require(state.Schedule == job.Instances[0].Job.Schedule.ToString(), $"withdrawn: {job.Path} has another schedule");
        }
    }

    private void CreateJobs()
    {
        for (int index = 0; index < 3; index++)
        {
            var dependencies = _jobs.FindAll(other => other == _jobs[^1] || _random.Next(2) == 0);
            var options = new DistributedJobOptions
            {
                MissedTicks = MissedTickPolicy.RunAll,
                KeptResults = Never,
                DependsOn = [.. dependencies.Select(static other => other.Path)],
            };
            _jobs.Add(new SimulatedJob($"/{index}", options, new JobModel(options)));
            _jobs[^1].Dependencies.AddRange(dependencies);
        }
    }

    private void Deploy(SimulatedJob job)
    {
        if (job.Instances.Count == 2)
        {
            int stopped = _random.Next(2);
            Trace.Add((_now, job.Path, stopped == 0 ? "completion" : "rollback", null));
            job.Instances.RemoveAt(stopped);
            job.UpdateClaims();
        }
        else if (job.Instances.Count == 0 || _now < LastDeployment)
        {
            int period = _random.Next(1, MaxPeriod + 1);
            Trace.Add((_now, job.Path, "period", period));
            job.Instances.Add(new SimulatedInstance(new DistributedJob(unused, job.Path, new MinuteSchedule(period), job.Options))
            {
                Skew = TimeSpan.FromSeconds(_random.Next(-MaxSkewSeconds, MaxSkewSeconds)),
            });
        }
    }

    // The only wait for which the manual requires an operator.
    private void ForceAfterDroppedTick(SimulatedJob job)
    {
        while (job.Snapshot.Control.Waits.FirstOrDefault(IsDropped) is { } wait)
        {
            job.Store(job.Commands.Force(wait.Tick), TimeOf(_now));
            Trace.Add((_now, job.Path, "force", MinuteOf(wait.Tick)));
        }

        bool IsDropped(TickWait wait) =>
            wait.Reason.EndsWith("has dropped", StringComparison.Ordinal) && !job.Snapshot.Record.Forced.Contains(wait.Tick);
    }

    /// <returns>False if all instances wait.</returns>
    private bool Step()
    {
        var ready = _jobs.SelectMany(static one => one.Instances, static (one, each) => (Job: one, Instance: each))
            .Where(one => one.Instance.IsBusy ? one.Instance.Attempts[0].End <= _now : one.Instance.IsAwake()).ToList();
        if (ready.Count == 0)
            return false;
        var (job, instance) = ready[_random.Next(ready.Count)];
        var now = TimeOf(_now) + instance.Skew;
        var step = instance.IsBusy ? Finish(job, instance, now) : Decide(job, instance, now);
        instance.Knowledge = instance.Knowledge.After(step);
        instance.IsAwake = () => instance.HasEvent || (step as JobStep.Choose)?.Until <= TimeOf(_now) + instance.Skew;
        if (step is JobStep.Write write)
            Commit(job, instance, write, now);
        return true;
    }

    private static JobStep.Write Finish(SimulatedJob job, SimulatedInstance instance, DateTimeOffset now)
    {
        var entry = instance.Attempts[0].Entry;
        instance.Attempts.Clear();
        var result = entry.ToResult(JobOutcome.Succeeded, now, null);
        return new AttemptEnd(entry, result, followsSchedule: true).Plan(instance.Job, job.Snapshot);
    }

    private JobStep Decide(SimulatedJob job, SimulatedInstance instance, DateTimeOffset now)
    {
        var inputs = new JobInputs(job.Path, job.Snapshot);
        instance.Watched = [(job, job.Snapshot)];
        instance.Knowledge = instance.Knowledge.Observing(job.Snapshot, now, TimeSpan.FromMinutes(_now), Guid.NewGuid());
        while (true)
        {
            var step = JobEvaluator.Evaluate(inputs, instance.Knowledge, now).Step;
            if (step is JobStep.Write or JobStep.Choose)
                return step;
            instance.Read(step, inputs, _jobs, other => other with { Record = Show(other.Record) });
        }
    }

    private TickRecord Show(TickRecord record) => sabotage switch
    {
        // A job without any range would still look new.
        Sabotage.ForgetFirstTick => record with
        {
            FirstTick = null,
            Ranges = [new TickRange(TimeOf(0), TimeOf(1), TickState.Skipped), .. record.Ranges],
        },
        Sabotage.ExtendSuccess => record with
        {
            Ranges = [.. record.Ranges.Select(static range =>
                range.ForeignTick is null ? range : new TickRange(range.From, range.Until, TickState.Succeeded))],
        },
        _ => record,
    };

    private void Commit(SimulatedJob job, SimulatedInstance instance, JobStep.Write write, DateTimeOffset now)
    {
        if (sabotage == Sabotage.KeepSchedule && write.RestoresSchedule)
            write = write with { State = write.State with { Schedule = job.Snapshot.State!.Schedule } };
        string action = write switch
        {
            { Claim: not null } => "start",
            { Reserved: not null } => "reservation",
            { RestoresSchedule: true } => "withdrawal",
            { PrematureJobs: not null } => "premature",
            _ => write.Waits is [var wait] ? wait.Reason : "write",
        };
        Trace.Add((_now, job.Path, action, MinuteOf(write.State.Cursor)));
        if (write.Claim is { Attempt: 1, Tick: var tick })
        {
            Require(_started.Add((job.Path, tick)), "two results: a tick started twice");
            if (!job.Snapshot.Record.Forced.Contains(tick))
                job.Dependencies.ForEach(other => CheckDependency(other, tick));
        }
        if (write.Claim is { } claim)
            instance.Attempts.Add((claim, 0, _now + (_random.Next(5) == 0 ? 1 : 0)));
        job.Store(TickRecorder.Apply(instance.Job, job.Snapshot, write, now), now);
    }

    private static void CheckDependency(SimulatedJob other, DateTimeOffset tick)
    {
        var state = other.Snapshot.State;
        Require(state?.Running.All(entry => entry.Tick > tick) == true, "too early: while the dependency runs");
        // An instance cannot defend its tick before it has received the last change.
        var informed = other.Instances.Where(static one => one.Knowledge.HasStarted && !one.HasEvent);
        Require(informed.All(one => one.Job.Schedule.Next(state!.Cursor) > tick), "too early: an instance still has a tick");
        Require(other.Results.Exists(static result => result.Outcome == JobOutcome.Succeeded), "too early: before the first run");
    }
}
