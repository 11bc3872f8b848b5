using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Cluster;

public sealed class ClusterViewTests
{
    private readonly SiloRecord _first = SiloRecords.Observer(1, 10);
    private readonly SiloRecord _second = SiloRecords.Participant(3, 11);
    private readonly SiloRecord _third = SiloRecords.Participant(2, 12);

    [Fact]
    public void First_participant_is_leader()
    {
        Assert.Equal([false, true, false], Leading(_first, _second, _third));
        Assert.Equal([false, true], Leading(_first, _third));
        Assert.Equal([false], Leading(_first));
    }

    [Fact]
    public void Leadership_moves_when_leader_is_gone()
    {
        var cluster = new ClusterView(_third.Identity, SiloRole.Participant, [_first, _third, _second]);
        Assert.Equal(_second, cluster.Leader);
        cluster.Update([_first, _third]);
        Assert.True(cluster.IsLeader);
        // A new silo with a free number is last in the order.
        cluster.Update([_first, _third, SiloRecords.Participant(3, 13)]);
        Assert.True(cluster.IsLeader);
    }

    [Fact]
    public void Removed_silo_is_not_leader()
    {
        var cluster = new ClusterView(_second.Identity, SiloRole.Participant, [_second, _third]);
        Assert.Equal(_second, cluster.Self);
        cluster.Update([_third]);
        Assert.False(cluster.IsLeader);
        Assert.Null(cluster.Self);
    }

    [Fact]
    public void Silo_is_silent_after_three_readings_without_a_heartbeat()
    {
        var cluster = new ClusterView(_second.Identity, SiloRole.Participant, [_second, _third]);
        List<bool> silent = [];
        foreach (var (reading, heartbeat) in ((long[])[1, 1, 1, 2, 2, 2, 2, 3]).Index())
        {
            cluster.Update([_second with { Heartbeat = reading + 1 }, _third with { Heartbeat = heartbeat }]);
            silent.Add(cluster.HasSilentSilo);
        }
        Assert.Equal([false, false, false, false, false, false, true, false], silent);
    }

    [Fact]
    public void Restarted_silo_is_listed_once()
    {
        var back = SiloRecords.Participant(4, 13) with { Entry = _second.Entry with { Identity = Guid.NewGuid() } };
        var cluster = new ClusterView(_third.Identity, SiloRole.Participant, [_first, _third, _second, back]);
        Assert.Equal([_first, _third, back], cluster.Present);
        // There is no other leader until the previous incarnation is declared dead, which the address alone does not prove.
        Assert.Equal(_second, cluster.Leader);
        Assert.Equal(4, cluster.Silos.Count);
    }

    [Fact]
    public void Silos_without_reachable_address_are_all_listed()
    {
        SiloRecord[] silos = [OnAllAddresses(_second), OnAllAddresses(_third)];
        Assert.Equal(silos, new ClusterView(_second.Identity, SiloRole.Participant, silos).Present);
    }

    [Fact]
    public void Standalone_silo_is_its_own_leader()
    {
        var alone = new StandaloneView(Guid.NewGuid());
        Assert.True(alone.IsLeader);
        Assert.Null(alone.Leader);
    }

    private static SiloRecord OnAllAddresses(SiloRecord silo) =>
        silo with { Entry = silo.Entry with { ClientAddress = "0.0.0.0:2181" } };

    private static bool[] Leading(params SiloRecord[] silos) =>
        [.. silos.Select(silo => new ClusterView(silo.Identity, silo.Entry.Role, silos).IsLeader)];
}
