using Coordination.Ensemble.Copies;

namespace Coordination.Ensemble.Repairing;

/// <summary>How a member deals with lost and damaged folders.</summary>
internal sealed record RepairOptions
{
    /// <summary>Whether the operator has forbidden this server to found an ensemble.</summary>
    public bool NoFounding { get; init; }

    /// <summary>Whether this server may bootstrap an ensemble only from a folder with data. Servers that have lost their
    /// folders would otherwise begin a second ensemble.</summary>
    public bool NoEmptyFounding { get; init; }

    /// <summary>Whether the leader may replace the listed folder of this server by its empty one.</summary>
    public bool AutoReplace { get; init; }

    /// <summary>The ids that this data folder has given up, because its log was damaged or outdated.</summary>
    public IReadOnlyList<long> FormerFolders { get; init; } = [];

    /// <summary>The digests that the silo of this server records.</summary>
    public TreeDigests Digests { get; init; } = new();

    /// <summary>The predecessors of the ensemble that this folder founds; null unless it was recovered.</summary>
    public IReadOnlyList<Guid>? Predecessors { get; init; }

    /// <summary>Whether this server serves although it finds an ensemble that was recovered from its own.</summary>
    public bool IgnoresSuccessor { get; init; }

    public RepairRules Rules { get; init; } = new();

    public CopyRules CopyRules { get; init; } = new();
}
