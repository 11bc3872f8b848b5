using Coordination.Consensus;
using Coordination.Simulation.Tests.Raft.Members;

namespace Coordination.Simulation.Tests.Raft.Simulating;

/// <summary>A disk on which some entries are not in memory.</summary>
internal sealed class SimulatedDisk(World world) : MemoryDisk
{
    public override IReadOnlyList<Entry> Read(long first, long last, int maxBytes) =>
        first <= State.Commit && world.Chance(0.05) ? [] : base.Read(first, last, maxBytes);
}
