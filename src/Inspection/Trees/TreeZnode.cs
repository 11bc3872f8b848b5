using Coordination.Client;
using Coordination.Protocol;

namespace Coordination.Inspection.Trees;

/// <summary>A znode that <see cref="TreeReader"/> has found.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Name">Its name; the path for the root of the tree that is read.</param>
/// <param name="Depth">How far it is below that root.</param>
/// <param name="IsLastChild">Whether no sibling comes after it.</param>
/// <param name="Stat">Its Stat; null if it may not be read.</param>
/// <param name="Data">Its data, if that is read; the default value for null data.</param>
/// <param name="Acl">Its ACL, if that is read.</param>
internal sealed record TreeZnode(
    string Path, string Name, int Depth, bool IsLastChild, Stat? Stat, ReadOnlyMemory<byte> Data, IReadOnlyList<Acl> Acl)
{
    /// <summary>Its mode and its time to live; null if they are not read, or if the server does not report them.</summary>
    public CreateOptions? Type { get; init; }
}
