using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Scheduling;

/// <summary>A partition of a <see cref="PartitionGroup"/>. Members appear by their names, and only while they are live.</summary>
/// <param name="Group">The znode of the group.</param>
/// <param name="Index">The number of the partition.</param>
/// <param name="Owner">The member that holds its lock; null if none does.</param>
/// <param name="FencingToken">The owner's token.</param>
/// <param name="Assigned">The member that should own it. It differs from the owner during a move.</param>
/// <param name="Standbys">The standbys.</param>
/// <param name="IsOwnerHidden">Whether an ACL forbids reading its lock, so that it may have an owner although none is
/// given.</param>
internal sealed record PartitionStatus(
    string Group, int Index, string? Owner, long? FencingToken, string? Assigned, IReadOnlyList<string> Standbys,
    bool IsOwnerHidden);

/// <summary>Finds groups by the data of their znodes, and reads the owners of their partitions.</summary>
/// <remarks>It continues without the znodes that ACLs forbid. The search of the tree reports those.</remarks>
internal static class PartitionReader
{
    /// <param name="client">Reads the members and the locks.</param>
    /// <param name="tree">The znodes to search, with their data.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    public static async Task<List<PartitionStatus>> ReadAsync(
        ICoordinationClient client, IAsyncEnumerable<TreeZnode> tree, CancellationToken cancellationToken)
    {
        var partitions = new List<PartitionStatus>();
        await foreach (var znode in tree.WithCancellation(cancellationToken))
        {
            if (PartitionAssignment.TryParse(znode.Data.Span) is not { } assignment)
                continue;
            // After the last member has left, no client updates the assignment.
            var live = await PermittedReads.OrAsync<HashSet<string>>([], async () =>
                [.. await OptionalRead.ChildrenAsync(client, PartitionAssignment.MembersPath(znode.Path), cancellationToken)]);
            string?[] names = [.. assignment.Members.Select(member => live.Contains(member.Id) ? member.Name : null)];
            await foreach (var (index, (owner, isHidden)) in ReadAhead.SelectAsync(
                Enumerable.Range(0, assignment.Partitions.Count),
                index => ReadOwnerAsync(client, PartitionAssignment.LockPath(znode.Path, index), cancellationToken)))
            {
                int[] replicas = assignment.Partitions[index];
                partitions.Add(new PartitionStatus(
                    znode.Path, index, owner?.Text, owner?.Stat.Czxid, names[replicas[0]],
                    [.. replicas.Skip(1).Select(member => names[member]).OfType<string>()], isHidden));
            }
        }
        return partitions;
    }

    private static Task<(Znode? Owner, bool IsHidden)> ReadOwnerAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken) =>
        PermittedReads.OrAsync<(Znode?, bool)>((null, true), async () =>
            SequentialName.Sort(await OptionalRead.ChildrenAsync(client, path, cancellationToken)) is [var first, ..]
                ? (await OptionalRead.DataAsync(client, $"{path}/{first}", cancellationToken), false)
                : (null, false));
}
