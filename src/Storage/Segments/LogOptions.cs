using Coordination.Storage.Folders;

namespace Coordination.Storage.Segments;

/// <summary>The settings of a data folder's log.</summary>
internal sealed record LogOptions
{
    public static LogOptions Default { get; } = new();

    public int MinSegmentLength { get; init; } = 256 << 10;

    public int MaxSegmentLength { get; init; } = 16 << 20;

    /// <summary>The room that rows leave in their segment, so that votes and commit positions fit on a full disk.</summary>
    public int Reserve => MinSegmentLength / 8;

    /// <summary>Receives a line for the operator about the conversion of an old folder.</summary>
    public Action<string> Report { get; init; } = static _ => { };

    /// <summary>Throws if the silo would reject an old folder with this state of an ensemble, and this format level of its
    /// checkpoint. It runs before the conversion, after which the earlier version could no longer open the folder.</summary>
    public Action<RaftRow?, int> CheckOldFolder { get; init; } = static (_, _) => { };

    /// <summary>Finds the first row that a continuous backup lacks, from the ticket key of the service. The conversion of an old
    /// folder keeps the rows from there on.</summary>
    public Func<byte[], long> FindFirstUnsaved { get; init; } = static _ => long.MaxValue;
}
