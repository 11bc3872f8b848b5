using System.Text.Json.Serialization;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Switching;

namespace Coordination.Ensemble.Messages;

/// <summary>Asks a server what its data folder contains. The recipient's folder is not known yet, and is 0 in the header.</summary>
internal sealed record Probe(Header Header, long Number) : Message(Header)
{
    /// <summary>The sender's last committed row; null if it cannot read its folder.</summary>
    public EntryId? Committed { get; init; }
}

internal sealed record ProbeResponse(Header Header, long Number, FolderReport Report) : Message(Header);

/// <param name="Kind">What the folder contains.</param>
/// <param name="Participants">The ids of the participants in the server's options.</param>
/// <param name="ClientAddress">The address that its silo advertises.</param>
/// <param name="Ensemble">The id of the folder's ensemble; empty if it has none.</param>
/// <param name="Version">The version of its committed list of servers.</param>
/// <param name="ListedFolder">The folder that this list has for the asking server; null if the server is not listed.</param>
internal sealed record FolderReport(
    FolderKind Kind, string Participants, string ClientAddress, Guid Ensemble, long Version, long? ListedFolder)
{
    public long Term { get; init; }

    public bool HasLeader { get; init; }

    /// <summary>The server's <c>--format-level</c>; null if it does not report that.</summary>
    public int? FormatLevel { get; init; }

    /// <summary>The last row that is committed and on the server's disk.</summary>
    public LogMark? Committed { get; init; }

    /// <summary>How far the server has seen the disk of the asking member.</summary>
    public LogMark? Witnessed { get; init; }

    public Damage Damage { get; init; }

    /// <inheritdoc cref="Repairing.RepairOptions.AutoReplace"/>
    public bool AutoReplace { get; init; }

    /// <inheritdoc cref="Repairing.RepairOptions.FormerFolders"/>
    public IReadOnlyList<long>? FormerFolders { get; init; }

    /// <summary>Digests of the tree of the server's silo.</summary>
    public IReadOnlyList<RowDigest>? Digests { get; init; }

    public UInt128? CommittedChecksum { get; init; }

    /// <inheritdoc cref="Servers.EnsembleState.Predecessors"/>
    public IReadOnlyList<Guid>? Predecessors { get; init; }

    /// <summary>The addresses that the server uses, as <c>ID=HOST:PORT</c>.</summary>
    public IReadOnlyList<string>? Addresses { get; init; }

    /// <summary>The state of the server's ZooKeeper folder, while it takes part in a switch in place; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SwitchState? Switch { get; init; }

    /// <summary>The origin of its ensemble, or of the ensemble that it is about to bootstrap.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SwitchOrigin? Origin { get; init; }

    /// <summary>Whether a silo has ever registered in its ensemble, which it does just before it serves. Null without an
    /// <see cref="Origin"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasServed { get; init; }
}

/// <summary>Asks a member for its checkpoint, because that of the sender is damaged.</summary>
internal sealed record RepairRequest(Header Header) : Message(Header);

/// <summary>Stands for the transfer of the checkpoint file, which has its own connection.</summary>
internal sealed record RepairResponse(Header Header) : Message(Header);

/// <summary>A term, and a position that a log had in it. The marks of one disk only ever ascend.</summary>
internal readonly record struct LogMark(long Term, long Index)
{
    public bool IsBefore(LogMark other) => Term < other.Term || (Term == other.Term && Index < other.Index);
}

/// <summary>The digest of a tree after the row at a position.</summary>
internal readonly record struct RowDigest(long Position, ulong Digest);

/// <summary>The damaged files of a data folder. The numbers are part of the protocol.</summary>
[Flags]
internal enum Damage
{
    None = 0,
    Checkpoint = 1,
    Log = 2,
}

/// <summary>The numbers are part of the protocol.</summary>
internal enum FolderKind
{
    Empty = 0,

    /// <summary>Empty, but the server has data of ZooKeeper, so that an empty ensemble would be a mistake.</summary>
    AwaitsImport = 1,

    /// <summary>The data of a standalone silo, an import or a restore.</summary>
    Standalone = 2,

    /// <summary>Without data, but a leader or a candidate has already contacted it, or it replaces a damaged folder.</summary>
    Joining = 3,

    Member = 4,
}
