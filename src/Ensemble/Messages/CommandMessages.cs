using Coordination.Consensus.Messages;
using Coordination.Protocol;
using Coordination.Ensemble.Health;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Messages;

/// <summary>Asks the leader to read or change the state of the ensemble. It is repeated until there is a response.</summary>
internal sealed record CommandRequest(Header Header, long Number, Command Command) : Message(Header);

internal sealed record CommandResponse(Header Header, long Number, CommandResult Result) : Message(Header);

/// <summary>The kind determines which properties are set. Executing a command twice has the effect of executing it once.</summary>
internal sealed record Command(CommandKind Kind)
{
    /// <summary>Register: the silo.</summary>
    public SiloEntry? Entry { get; init; }

    /// <summary>Heartbeat, Leave, DeclareDead: the number of the silo's registration.</summary>
    public int Order { get; init; }

    /// <summary>DeclareDead: the last heartbeat that the caller has seen.</summary>
    public long Heartbeat { get; init; }

    /// <summary>Add: the server.</summary>
    public EnsembleServer? Server { get; init; }

    /// <summary>Remove, Replace, Transfer: the server.</summary>
    public int ServerId { get; init; }

    /// <summary>Replace: the folder that is lost.</summary>
    public long Folder { get; init; }

    /// <summary>Add, Remove: the version that the list of servers must have; null for any.</summary>
    public long? Version { get; init; }
}

/// <summary>The numbers are part of the protocol.</summary>
internal enum CommandKind
{
    Read = 0,
    Register = 1,
    Heartbeat = 2,
    Leave = 3,
    DeclareDead = 4,
    Add = 5,
    Remove = 6,
    Replace = 7,
    Transfer = 8,
}

/// <summary>The outcome of a command, and the ensemble as the leader sees it afterwards.</summary>
/// <param name="Error">Ok, or why the command had no effect.</param>
/// <param name="Reason">The error in words.</param>
/// <param name="Leader">The server id of the leader.</param>
/// <param name="Zxid">The last committed zxid.</param>
/// <param name="State">The committed state.</param>
/// <param name="Heartbeats">The heartbeat of each silo, by the number of its registration.</param>
/// <param name="Lags">For each server that responds to the leader: how many committed rows it has not confirmed.</param>
internal sealed record CommandResult(
    ErrorCode Error, string Reason, int Leader, long Zxid, EnsembleState State, IReadOnlyDictionary<int, long> Heartbeats,
    IReadOnlyDictionary<int, long> Lags)
{
    /// <summary>For the operator's status: the servers of <see cref="Lags"/>. Null for other callers.</summary>
    public IReadOnlyDictionary<int, CheckedServer>? Checks { get; init; }

    /// <summary>For the operator's status, by server id: why it is rejected, or that it has moved, with the remedy. Null like
    /// <see cref="Checks"/>.</summary>
    public IReadOnlyDictionary<int, string>? Remarks { get; init; }
}

/// <param name="Confirms">Whether the server has flushed the rows that were committed before the check.</param>
/// <param name="Health">Null if it has not answered.</param>
internal sealed record CheckedServer(bool Confirms, ServerHealth? Health);
