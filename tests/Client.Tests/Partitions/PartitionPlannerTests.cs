using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Partitions;

/// <summary>The assignments of random sequences of members.</summary>
public sealed class PartitionPlannerTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public void Assignments_are_balanced_and_stable(int standbys)
    {
        for (int seed = 0; seed < 24; seed++)
        {
            var random = new Random(seed);
            int count = random.Next(1, 200), maxWeight = seed % 3 == 0 ? 1 : seed % 3 == 1 ? 5 : 1_000_000;
            List<AssignedMember> members = [];
            var before = PartitionAssignment.Empty;
            for (int step = 0; step < 20; step++)
            {
                members.RemoveAll(_ => random.Next(8) == 0);
                for (int i = members.Count == 0 ? 1 : random.Next(3); i > 0; i--)
                    members.Add(new AssignedMember($"{step}-{i}", "", random.Next(maxWeight) + 1));
                var after = PartitionPlanner.Plan(before, [.. members], count, standbys);
                Assert.All(after.Partitions, all => Assert.Equal(Math.Min(standbys + 1, members.Count), all.Distinct().Count()));
                long sum = members.Sum(static member => (long)member.Weight);
                foreach (var member in members)
                {
                    double share = (double)count * member.Weight / sum;
                    var (had, has) = (Owned(before, member.Id), Owned(after, member.Id));
                    Assert.InRange(has.Count, Math.Floor(share), Math.Ceiling(share));
                    // No member both gives and receives, so no move is unnecessary. A promotion is worth one.
                    Assert.True(standbys > 0 || had.IsSubsetOf(has) || has.IsSubsetOf(had), $"seed {seed}");
                }
                Assert.Equal(0, Moves(after, PartitionPlanner.Plan(after, [.. members], count, standbys)));
                before = after;
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Joins_and_leaves_move_the_necessary_partitions(int standbys)
    {
        List<AssignedMember> members = [];
        var before = PartitionAssignment.Empty;
        for (int i = 1; i <= 20; i++)
        {
            members.Add(new AssignedMember($"{i}", "", 1));
            var after = PartitionPlanner.Plan(before, [.. members], 1000, standbys);
            Assert.True(i == 1 || Moves(before, after) == 1000 / i, $"member {i}");
            before = after;
        }
        foreach (var (lost, member) in members.Index())
        {
            var after = PartitionPlanner.Plan(before, [.. members.Except([member])], 1000, standbys);
            Assert.InRange(Moves(before, after), 50, standbys == 0 ? 50 : 60);
            foreach (var (old, now) in before.Partitions.Zip(after.Partitions).Where(pair => standbys > 0 && pair.First[0] == lost))
                Assert.Contains(after.Members[now[0]], old.Skip(1).Select(standby => before.Members[standby]));
        }
        // The newest member is a standby, too.
        Assert.InRange(before.Partitions.Count(static all => all.Skip(1).Contains(19)), 35 * standbys, 65 * standbys);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(7)]
    public void Small_groups_spread_over_members_that_join_in_turn(int count)
    {
        const int groups = 500;
        int[] owned = new int[5];
        for (int group = 0; group < groups; group++)
        {
            AssignedMember[] members = [.. Enumerable.Range(0, 5).Select(i => new AssignedMember($"{group}-{i}", "", 1))];
            var assignment = Enumerable.Range(1, 5).Aggregate(
                PartitionAssignment.Empty, (before, joined) => PartitionPlanner.Plan(before, members[..joined], count, 0));
            foreach (int[] replicas in assignment.Partitions)
                owned[replicas[0]]++;
        }

        Assert.All(owned, held => Assert.InRange(held, (groups * count / 5) - 40, (groups * count / 5) + 40));
    }

    private static HashSet<int> Owned(PartitionAssignment assignment, string id) =>
        [.. Enumerable.Range(0, assignment.Partitions.Count)
            .Where(at => assignment.Members[assignment.Partitions[at][0]].Id == id)];

    private static int Moves(PartitionAssignment before, PartitionAssignment after) =>
        before.Partitions.Zip(after.Partitions).Count(pair => before.Members[pair.First[0]] != after.Members[pair.Second[0]]);
}
