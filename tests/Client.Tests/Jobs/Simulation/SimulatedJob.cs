using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Jobs.Simulation;

/// <summary>The znodes of a job in memory, with its instances and its model.</summary>
internal sealed class SimulatedJob(string path, DistributedJobOptions options, JobModel model)
{
    public string Path => path;

    public DistributedJobOptions Options { get; set; } = options;

    public JobModel Model => model;

    public int Period { get; set; }

    public List<SimulatedJob> Dependencies { get; } = [];

    public List<SimulatedInstance> Instances { get; } = [];

    public List<JobResult> Results { get; private set; } = [];

    public JobSnapshot Snapshot { get; private set; } = new(null, default, null, []);

    /// <summary>Whether the model knows all that the job waits for. It has only a lower bound of what a request covers.</summary>
    public bool IsCertain => Dependencies.TrueForAll(static other => other.Snapshot.Control.Requests.Count == 0);

    public OperatorCommands Commands => new(path, Snapshot, Results);

    public void Store(JobChange change, DateTimeOffset now)
    {
        if (change.Results.Count > 0)
        {
            Results = [.. Results.Concat(change.Results).OrderBy(static result => (result.Tick, result.Run))];
            Results = [.. Results.Except(Results.Where(static result => result.Run == 0).SkipLast(Options.KeptResults))];
        }
        var stat = default(Stat) with { Version = Snapshot.Znode.Version + 1, Mtime = now.ToUnixTimeMilliseconds() };
        // Serializing each version would take most of the time.
        var record = stat.Version % 32 == 0 ? TickRecord.TryParse(change.Record.ToBytes())! : change.Record;
        Snapshot = new JobSnapshot(change.State, new Znode(default, stat), change.Control, null) { Record = record };
        model.Cursor = MinuteSchedule.MinuteOf(change.State.Cursor);
        UpdateClaims();
    }

    public void UpdateClaims() => Snapshot = Snapshot with
    {
        Children = [.. Instances.SelectMany(static one => one.Attempts).Select(static attempt => attempt.Entry.Claim!)],
    };
}

internal sealed class SimulatedInstance(DistributedJob job)
{
    public DistributedJob Job => job;

    /// <summary>How far its clock is ahead.</summary>
    public TimeSpan Skew { get; init; }

    /// <summary>Whether it has its <see cref="WaiterNode"/>.</summary>
    public bool IsWaiter { get; set; }

    public JobInstance Knowledge { get; set; } = new(job);

    public List<(RunningTick Entry, long Number, int End)> Attempts { get; } = [];

    /// <summary>Commits the write that the instance has decided on; null if there is none.</summary>
    public Action? Commit { get; set; }

    /// <summary>Whether one of its watches or its timer has fired.</summary>
    public Func<bool> IsAwake { get; set; } = static () => true;

    public bool IsBusy => Attempts.Count > 0 && job.Options.Overlap != OverlapPolicy.Allow;

    /// <summary>The jobs that its last decision has read with a watch.</summary>
    public List<(SimulatedJob Job, JobSnapshot Seen)> Watched { get; set; } = [];

    public bool HasEvent => Watched.Exists(static one => !ReferenceEquals(one.Job.Snapshot, one.Seen));

    /// <summary>Its write is committed, or its wait has begun.</summary>
    public void Confirm(JobStep step, JobSnapshot snapshot)
    {
        Knowledge = Knowledge.After(step);
        IsWaiter = DueWaits.ContinueAfter(step, snapshot);
    }

    /// <summary>Adds the jobs for which a step asks to the inputs.</summary>
    public void Read(JobStep step, JobInputs inputs, List<SimulatedJob> jobs, Func<JobSnapshot, JobSnapshot> show)
    {
        foreach (var other in jobs)
        {
            if (step is JobStep.ReadControls controls && controls.Paths.Contains(other.Path))
                inputs.Controls[other.Path] = new DatedControl(other.Snapshot.Control, other.Snapshot.ControlTime);
            if (step is not JobStep.ReadJobs read || !read.Paths.Contains(other.Path))
                continue;
            JobModel.Require(job.DependencyPaths.Contains(other.Path), "too costly: it watches an indirect dependency");
            Watched.Add((other, other.Snapshot));
            inputs.Others[other.Path] = other.Snapshot.State is null ? new(null, "a missing job") : new(show(other.Snapshot));
        }
    }
}

/// <summary>A tick at each multiple of a number of minutes. No other schedule has the same ticks by its description.</summary>
internal sealed class MinuteSchedule(int period) : JobSchedule
{
    private readonly string _text = FormattableString.Invariant($"{period}");

    public static DateTimeOffset TimeOf(int minute) => DateTimeOffset.UnixEpoch.AddMinutes(minute);

    public static int MinuteOf(DateTimeOffset time) => (int)Math.Min(time.ToUnixTimeSeconds() / 60, JobModel.Never);

    public override DateTimeOffset? GetNextTick(DateTimeOffset after) => TimeOf(((MinuteOf(after) / period) + 1) * period);

    public override string ToString() => _text;
}
