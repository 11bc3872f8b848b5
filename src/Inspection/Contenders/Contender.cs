using Coordination.Protocol;

namespace Coordination.Inspection.Contenders;

/// <summary>A client that holds something or waits for it.</summary>
/// <param name="Path">What it contends for: the path that the client has given to its recipe.</param>
/// <param name="Kind">The recipe.</param>
/// <param name="IsHolder">Whether it holds it.</param>
/// <param name="Znode">The znode that stands for the client.</param>
/// <param name="Stat">The Stat of that znode.</param>
/// <param name="Data">Its data, in which clients name themselves.</param>
internal sealed record Contender(
    string Path, RecipeKind Kind, bool IsHolder, string Znode, Stat Stat, ReadOnlyMemory<byte> Data)
{
    /// <summary>Whether it is not the first in the queue, but the first of its recipe: see <see cref="RecipeConflict"/>.</summary>
    public bool MayHold { get; init; }

    /// <summary>The lock delay of a holder, or the delay of a lost holder for which this client waits; zero for none.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The session of the client; 0 if the znode is not ephemeral.</summary>
    public long Session => Stat.EphemeralOwner;
}
