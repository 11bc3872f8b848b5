namespace Coordination.Client.Recipes;

/// <summary>The znodes on which a decision rests.</summary>
internal sealed class JobInputs(string path, JobSnapshot job)
{
    internal string Path => path;

    internal JobSnapshot Job => job;

    /// <summary>They are read after <see cref="Job"/>, so no claim rests on a success from before a rerun of both.</summary>
    internal Dictionary<string, OtherJob> Others { get; } = [];

    /// <summary>Those of further jobs, for the <see cref="CycleSearch"/>. They are not watched.</summary>
    internal Dictionary<string, DatedControl> Controls { get; } = [];

    /// <summary>Whether the job has a <see cref="WaiterNode"/>; null until that is read.</summary>
    internal bool? HasWaiter { get; set; }

    /// <summary>Null until the slots are read.</summary>
    internal (FreeSlot? Free, Obstacle? Obstacle)? Slots { get; set; }
}

/// <summary>The control of a job, with its <see cref="JobSnapshot.ControlTime"/>.</summary>
internal readonly record struct DatedControl(JobControl Control, long Time);

/// <summary>Another job, or the reason why it cannot be read.</summary>
internal sealed record OtherJob(JobSnapshot? Snapshot, string? Problem = null);
