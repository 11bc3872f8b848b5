using Coordination.Engine.Requests;
using Coordination.Ensemble.Messages;
using Coordination.Simulation.Tests.Ensembles.Simulating;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>The default timeouts with links on which one write takes many election timeouts, in virtual time.</summary>
public sealed class NarrowLinkTests
{
    private const int Size = 1_000_000;
    private const int Forever = 1_000_000;

    [Theory]
    [InlineData(false, 1, 600_000, 0)]
    [InlineData(false, 3, 600_000, 0)]
    [InlineData(false, 1, 600_000, 500)]
    [InlineData(false, 1, 150_000, 0)]
    [InlineData(true, 1, 150_000, 0)]
    public void Large_writes_are_sent_once_and_cause_no_election(bool isAtLeader, int count, int bytesPerSecond, int flush)
    {
        var ensemble = Start(bytesPerSecond, flush);
        var (term, unknown) = (ensemble.Term, Unknown());
        var writes = Write(isAtLeader ? ensemble.Leader! : Follower(ensemble), count);
        ensemble.RunUntil(() => writes[^1].Zxid != 0);
        ensemble.RunUntilAllWrite();
        Assert.Equal((term, false, unknown), (ensemble.Term, ensemble.HasLostMajority, Unknown()));
        int copies = count * (isAtLeader ? 2 : 3);
        Assert.InRange(ensemble.Links.Carried, copies * Size, (copies + 1) * Size);

        int Unknown() => ensemble.Servers.Sum(static server => server.Writer!.Clients.Unknown);
    }

    [Fact]
    public void Large_write_causes_an_election_if_bytes_are_no_contact()
    {
        var ensemble = Start(bytesPerSecond: 600_000);
        ensemble.Links.Notifies = false;
        long term = ensemble.Term;
        Write(ensemble.Leader!, count: 1);
        ensemble.RunUntil(() => ensemble.Term > term, 10_000);
    }

    [Fact]
    public void Frozen_leader_is_replaced_when_its_bytes_end()
    {
        var ensemble = Start(bytesPerSecond: 600_000);
        var (leader, term) = (ensemble.Leader!, ensemble.Term);
        Write(leader, count: 1);
        ensemble.RunUntil(() => ensemble.Links.Carried >= 2 * Size);
        leader.Pause(Forever);
        // The row takes 1.7 s, and an election begins within two timeouts on a clock that can be slow.
        ensemble.RunUntil(() => ensemble.Term > term, 4_000);
    }

    [Fact]
    public void Heartbeat_of_a_silo_does_not_wait_for_the_commit_of_rows()
    {
        var ensemble = Start(bytesPerSecond: 100_000_000);
        var leader = ensemble.Leader!.Member!;
        foreach (var follower in ensemble.Servers.Where(server => server != ensemble.Leader))
            follower.StallDisk(3_000);
        ensemble.Run(1_000);
        var (read, heartbeat) = (leader.ReadTailAsync(), leader.ExecuteAsync(new Command(CommandKind.Heartbeat)));
        ensemble.RunUntil(() => heartbeat.IsCompleted, 500);
        // Followers may have committed the rows that the leader has flushed, so a read has to wait for them.
        Assert.Equal((true, false), (heartbeat.IsCompletedSuccessfully, read.IsCompleted));
    }

    [Fact]
    public void Lost_heartbeat_is_repeated_at_once_on_a_new_connection()
    {
        var ensemble = Start(bytesPerSecond: 100_000_000);
        var leader = ensemble.Leader!;
        var follower = Follower(ensemble);
        ensemble.Network.Cut(follower.Id.Server, leader.Id.Server, duration: 10);
        var heartbeat = follower.Member!.ExecuteAsync(new Command(CommandKind.Heartbeat));
        ensemble.Run(50);
        Assert.False(heartbeat.IsCompleted);

        ensemble.Network.Connect(follower);

        ensemble.Run(150);
        Assert.True(heartbeat.IsCompletedSuccessfully);
    }

    private static QuietEnsemble Start(int bytesPerSecond, int flush = 0)
    {
        var ensemble = new QuietEnsemble(seed: 1, servers: 3, flush);
        ensemble.Start();
        foreach (var server in ensemble.Servers)
            ensemble.Links.Limit(server.Id.Server, bytesPerSecond, Forever);
        return ensemble;
    }

    private static SimulatedServer Follower(QuietEnsemble ensemble) => ensemble.Servers.First(server => server != ensemble.Leader);

    private static SimulatedWrite[] Write(SimulatedServer server, int count)
    {
        byte[] path = Model.PathOf(Model.Paths);
        return server.Writer!.Clients.SubmitAsService(
            [SimulatedClients.Create(path), .. Enumerable.Repeat(new SetDataOperation(path, new byte[Size], -1), count)])[1..];
    }
}
