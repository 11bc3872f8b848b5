namespace Coordination.Client.Recipes;

/// <summary>The znodes on which a decision rests.</summary>
internal sealed class JobInputs(string path, JobSnapshot job)
{
    internal string Path => path;

    internal JobSnapshot Job => job;

    /// <summary>They are read after <see cref="Job"/>, so no claim rests on a success from before a rerun of both.</summary>
    internal Dictionary<string, OtherJob> Others { get; } = [];

    /// <summary>Null until the slots are read.</summary>
    internal (FreeSlot? Free, Obstacle? Obstacle)? Slots { get; set; }
}

/// <summary>Another job, or the reason why it cannot be read.</summary>
internal sealed record OtherJob(JobSnapshot? Snapshot, string? Problem = null);
