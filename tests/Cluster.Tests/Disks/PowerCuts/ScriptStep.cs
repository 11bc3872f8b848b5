using System.Text.Json;
using Coordination.Storage;

namespace Coordination.Cluster.Tests.Disks.PowerCuts;

public enum StepKind
{
    Start,
    Append,
    Vote,
    Truncation,
    Checkpoint,
    Trim,
    Kill,
    Cleanup,
    Transfer,
    GiveUp,
    LogRepair,
    CheckpointRepair,
    Stop,
}

/// <summary>What a folder has acknowledged. The checksum of the tail covers all rows.</summary>
internal readonly record struct FolderState(LogTail Tail, long Trimmed, long Term, int Vote, long Commit)
{
    /// <summary>Whether a folder with this state keeps a promise. A lost trim harms no client.</summary>
    public bool Keeps(FolderState promise) => Trimmed <= promise.Trimmed && (this with { Trimmed = promise.Trimmed }) == promise;
}

/// <summary>The note with which a step begins, and which acknowledges the previous one. Until the next note, a power failure must
/// leave one of the two states.</summary>
internal sealed record ScriptStep(StepKind Kind, FolderState Before, FolderState After)
{
    /// <summary>The number of repairs, including this step.</summary>
    public int Repairs { get; init; }

    public bool IsKeptBy(FolderState state) => state.Keeps(Before) || state.Keeps(After);

    public static ScriptStep Of(DiskCall note) => JsonSerializer.Deserialize<ScriptStep>(note.Text)!;
}
