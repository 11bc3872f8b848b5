using System.Security.Cryptography;
using System.Text;

namespace Coordination.Client.Recipes;

/// <summary>Computes the next assignment from the previous one. It is deterministic, and sends no requests.</summary>
/// <remarks>Each member gets its weighted share, rounded down or up. A partition moves only if its owner has left or has more than
/// that. Hashing would need no previous assignment, but could not give both the exact shares and the fewest moves.</remarks>
internal static class PartitionPlanner
{
    private const int None = -1;

    // Below this share, one more partition is worth a move.
    private const int SmallShare = 10;

    /// <param name="previous">The previous assignment; it may have another number of partitions.</param>
    /// <param name="members">The live members; at least one.</param>
    /// <param name="count">The number of partitions.</param>
    /// <param name="standbys">The number of standbys for each partition, if there are enough members.</param>
    /// <param name="hanging">The partitions that a member, given by its index, should not get.</param>
    internal static PartitionAssignment Plan(
        PartitionAssignment previous, IReadOnlyList<AssignedMember> members, int count, int standbys,
        IReadOnlySet<(int Member, int Partition)>? hanging = null)
    {
        var indexes = members.Index().ToDictionary(static member => member.Item.Id, static member => member.Index);
        int[] renumbered = [.. previous.Members.Select(member => indexes.GetValueOrDefault(member.Id, None))];
        int[] weights = [.. members.Select(static member => member.Weight)];
        int[] owners = new int[count];
        var replicas = new List<int>[count];
        for (int partition = 0; partition < count; partition++)
        {
            int[] before = partition < previous.Partitions.Count ? previous.Partitions[partition] : [];
            owners[partition] = before.Length == 0 ? None : renumbered[before[0]];
            // The previous owner stays in the list: if the partition moves, it is a standby that has the data.
            replicas[partition] =
                [.. before.Select(member => renumbered[member]).Where(static member => member != None).Distinct()];
        }
        Balance(owners, replicas, weights, FindFavoured(members, renumbered, count));
        if (hanging is { Count: > 0 })
            Avoid(hanging, owners, weights.Length);
        PlaceStandbys(owners, replicas, weights, Math.Min(standbys, members.Count - 1));
        return new PartitionAssignment(
            PartitionAssignment.TypeName, members, [.. owners.Select((owner, at) => (int[])[owner, .. replicas[at]])]);
    }

    // If shares were always rounded up for those that hold them, the oldest members would have all partitions of many small groups.
    // So the members draw lots for these shares. A new member that wins gets one, and the holder with the worst lot gives it up.
    private static Preference FindFavoured(IReadOnlyList<AssignedMember> members, int[] earlier, int count)
    {
        long sum = members.Sum(static member => (long)member.Weight);
        // An id contains a GUID, so a member has another lot in each group.
        string[] lots = [.. members.Select(static one => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(one.Id))))];
        long ScaledShare(int member) => (long)count * members[member].Weight;
        int[] all = [.. Enumerable.Range(0, members.Count)];
        var winners = all.OrderByDescending(member => ScaledShare(member) % sum)
            .ThenBy(member => lots[member], StringComparer.Ordinal)
            .Take(count - (int)all.Sum(member => ScaledShare(member) / sum));
        return new Preference([.. winners.Except(earlier).Where(member => ScaledShare(member) / sum < SmallShare)], lots);
    }

    // A partition would not start in a member whose callback for it hangs. An exchange keeps the shares.
    private static void Avoid(IReadOnlySet<(int Member, int Partition)> hanging, int[] owners, int members)
    {
        for (int partition = 0; partition < owners.Length; partition++)
        {
            int owner = owners[partition];
            if (!hanging.Contains((owner, partition)))
                continue;
            int other = Enumerable.Range(0, owners.Length)
                .FirstOrDefault(one => !hanging.Contains((owners[one], partition)) && !hanging.Contains((owner, one)), None);
            if (other != None)
                (owners[partition], owners[other]) = (owners[other], owner);
            else
                owners[partition] = Enumerable.Range(0, members).Except(owners).FirstOrDefault(CanStart, owner);

            bool CanStart(int member) => !hanging.Contains((member, partition));
        }
    }

    private static void Balance(int[] owners, List<int>[] replicas, int[] weights, Preference preference)
    {
        int[] held = new int[weights.Length];
        foreach (int owner in owners.Where(static owner => owner != None))
            held[owner]++;
        int[] all = [.. Enumerable.Range(0, owners.Length)];
        // A standby is promoted even above its share. It then passes on other partitions, whose owner can hand them over in order.
        int[] promoted = [.. all.Where(partition => owners[partition] == None && replicas[partition].Count > 0)];
        foreach (int partition in promoted)
            held[owners[partition] = replicas[partition].MinBy(member => (held[member] + 1.0) / weights[member])]++;
        int[] shares = Shares(owners.Length, weights, held, held, preference);

        void Move(int partition, int member)
        {
            if (owners[partition] != None)
                held[owners[partition]]--;
            held[owners[partition] = member]++;
        }

        bool HasTooMany(int partition) => owners[partition] == None || held[owners[partition]] > shares[owners[partition]];

        int[] others = [.. all.Except(promoted)];
        foreach (int partition in others.Where(HasTooMany))
        {
            if (replicas[partition].FirstOrDefault(member => held[member] < shares[member], None) is not None and var standby)
                Move(partition, standby);
        }
        int receiver = 0;
        foreach (int partition in others.Concat(promoted).Where(HasTooMany))
        {
            // Taking turns spreads neighbouring partitions, whose load is often similar.
            do
                receiver = (receiver + 1) % weights.Length;
            while (held[receiver] >= shares[receiver]);
            Move(partition, receiver);
        }
    }

    // The standbys of each owner's partitions are spread over all other members, so that promotions keep the balance.
    private static void PlaceStandbys(int[] owners, List<int>[] replicas, int[] weights, int standbys)
    {
        int[] load = new int[weights.Length];
        foreach (var owned in replicas.Index().GroupBy(partition => owners[partition.Index], static partition => partition.Item))
        {
            int[] held = new int[weights.Length];
            foreach (var list in owned)
            {
                list.Remove(owned.Key);
                list.RemoveRange(Math.Min(standbys, list.Count), Math.Max(0, list.Count - standbys));
                list.ForEach(member => held[member]++);
            }
            if (standbys == 0)
                continue;
            int[] others = [.. weights.Select((weight, member) => member == owned.Key ? 0 : weight)];
            int[] shares = Shares(owned.Count() * standbys, others, held, load);
            foreach (var list in owned)
            {
                while (list.FindIndex(member => held[member] > shares[member]) is >= 0 and var surplus && Needy(list) != None)
                {
                    held[list[surplus]]--;
                    held[list[surplus] = Needy(list)]++;
                }
            }
            foreach (var list in owned)
            {
                while (list.Count < standbys)
                {
                    list.Add(Emptiest(list));
                    held[list[^1]]++;
                }
                list.ForEach(member => load[member]++);
            }

            int Emptiest(List<int> list) => Enumerable.Range(0, weights.Length)
                .Where(member => member != owned.Key && !list.Contains(member))
                .DefaultIfEmpty(None).MaxBy(member => member == None ? 0 : shares[member] - held[member]);

            int Needy(List<int> list) => Emptiest(list) is not None and var member && held[member] < shares[member] ? member : None;
        }
    }

    /// <summary>Divides a total by weight. The shares that are rounded up go to the favoured members, then to those that
    /// already hold that much, which saves a move each, and then to those with the best lot or the least load.</summary>
    private static int[] Shares(int total, int[] weights, int[] held, int[] load, Preference? preference = null)
    {
        long sum = weights.Sum(static weight => (long)weight);
        int[] shares = [.. weights.Select(weight => (int)((long)total * weight / sum))];
        int[] roundedUp =
        [
            .. Enumerable.Range(0, weights.Length).Where(member => (long)total * weights[member] % sum != 0)
                .OrderByDescending(member => preference?.Favoured.Contains(member))
                .ThenByDescending(member => held[member] > shares[member])
                .ThenByDescending(member => (long)total * weights[member] % sum)
                .ThenBy(member => preference?.Lots[member], StringComparer.Ordinal)
                .ThenBy(member => (double)load[member] / weights[member])
                .Take(total - shares.Sum()),
        ];
        foreach (int member in roundedUp)
            shares[member]++;
        return shares;
    }

    private sealed record Preference(HashSet<int> Favoured, string[] Lots);
}
