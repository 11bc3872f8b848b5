using Coordination.Consensus;
using Coordination.Simulation.Tests.Raft.Members;

namespace Coordination.Simulation.Tests.Raft.Simulating;

/// <summary>Adds, promotes and removes members, and replaces those that lost their disks.</summary>
internal sealed class Operator(World world, int voters)
{
    private const int MaxPause = 400;

    public void Start() => world.Clock.After(world.Random.Next(MaxPause), () =>
    {
        world.Leader?.Call(node =>
        {
            if (Choose(node.Membership) is { } next)
                node.Propose(node.Last, TestEntry.After(node.Last, node.Term, "members", next));
        });
        Start();
    });

    private Membership? Choose(Membership current)
    {
        var servers = world.Servers.Select(server => server.Id).ToList();
        var lost = current.All.Where(member => !servers.Contains(member)).ToList();
        var outside = servers.Where(member => !current.All.Contains(member)).ToList();
        if (lost.Count > 0)
            return Without(current, lost[0]);
        if (current.Voters.Length > voters || (world.HasFaults && current.Voters.Length > 1 && world.Chance(0.2)))
            return Without(current, world.Any(current.Voters));
        if (!current.Learners.IsEmpty && world.Chance(0.8))
        {
            var learner = world.Any(current.Learners);
            return new Membership(current.Voters.Add(learner), current.Learners.Remove(learner));
        }
        return outside.Count > 0 ? new Membership(current.Voters, current.Learners.Add(world.Any(outside))) : null;
    }

    private static Membership Without(Membership current, MemberId member) =>
        new(current.Voters.Remove(member), current.Learners.Remove(member));
}
