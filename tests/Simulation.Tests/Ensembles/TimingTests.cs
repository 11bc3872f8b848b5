using Coordination.Ensemble.Health;
using Coordination.Ensemble.Messages;
using Coordination.Simulation.Tests.Ensembles.Simulating;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>The default timeouts with slow disks and long links, in virtual time.</summary>
public sealed class TimingTests
{
    private const int Seeds = 3;

    public static TheoryData<int, int, int> Hardware { get; } = new()
    {
        { 3, 500, 0 }, { 5, 500, 0 }, { 3, 0, 30 }, { 3, 0, 150 }, { 5, 0, 150 }, { 3, 500, 150 }, { 3, 1500, 0 },
    };

    [Theory]
    [MemberData(nameof(Hardware))]
    public void Slow_hardware_causes_no_election(int servers, int flush, int roundTrip)
    {
        var ensemble = Start(seed: 1, servers, flush, roundTrip);
        long term = ensemble.Term;
        ensemble.Run(10_000);
        ensemble.RunUntilAllWrite();
        Assert.Equal((term, false), (ensemble.Term, ensemble.HasLostMajority));
        Assert.Empty(ensemble.Leader!.Member!.ReadStatus().Leading!.MissingVoters);
        Assert.All(ensemble.Servers, server =>
            Assert.Equal(flush == 0 ? DiskState.Normal : DiskState.Slow, server.Member!.ReadStatus().Disk));
    }

    [Fact]
    public void Servers_found_an_ensemble_although_a_round_trip_exceeds_a_round_of_probes()
    {
        var ensemble = new QuietEnsemble(seed: 1, servers: 3, roundTrip: 270);
        ensemble.Servers.ToList().ForEach(static server => server.Start());
        ensemble.RunUntil(() => ensemble.Servers[0].Member!.Log.LatestState is not null);
    }

    [Fact]
    public void New_leader_replaces_a_lost_folder_without_waiting_for_another_report()
    {
        for (int seed = 1; seed <= 2 * Seeds; seed++)
        {
            var ensemble = Start(seed, servers: 3, flush: 0, roundTrip: 0);
            var lost = ensemble.Leader!;
            var folder = lost.Id;
            lost.Repair = lost.Repair with { AutoReplace = true };
            lost.LoseDisk();
            lost.Start();
            ensemble.RunUntil(() => ensemble.Leader is not null);
            // Two election timeouts, on a clock that can be slow.
            ensemble.RunUntil(() => !ensemble.Leader!.Member!.Log.LatestState!.Contains(folder), maxMilliseconds: 1_300);
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Leader_with_a_fast_disk_hands_over_to_a_server_with_a_slow_one(int servers)
    {
        for (int seed = 1; seed <= 2 * Seeds; seed++)
        {
            var ensemble = Start(seed, servers, flush: 0, roundTrip: 150);
            var leader = ensemble.Leader!;
            foreach (var other in ensemble.Servers.Where(server => server != leader))
                other.FlushDelay = 400;
            for (int attempt = 1; ensemble.Leader == leader; attempt++)
            {
                Assert.True(attempt <= 3, $"seed {seed}: the transfers fail");
                leader.After(0, static member => member.Resign());
                ensemble.Run(5_000);
                ensemble.RunUntilAllWrite();
            }
        }
    }

    [Theory]
    [MemberData(nameof(Hardware))]
    public void Killed_leader_is_replaced_without_abandoned_elections(int servers, int flush, int roundTrip)
    {
        for (int seed = 1; seed <= Seeds; seed++)
        {
            var ensemble = Start(seed, servers, flush, roundTrip);
            long term = ensemble.Term;
            ensemble.Leader!.Crash(closesConnections: true);
            ensemble.RunUntilAllWrite();
            // Four voters can split their votes.
            Assert.InRange(ensemble.Term - term, 1, servers == 3 ? 1 : 2);
            Assert.False(ensemble.HasLostMajority, $"seed {seed}");
        }
    }

    [Theory]
    [InlineData(500, 0)]
    [InlineData(0, 150)]
    [InlineData(500, 150)]
    public void Loss_of_the_leaders_power_disconnects_no_clients(int flush, int roundTrip)
    {
        for (int seed = 1; seed <= Seeds; seed++)
        {
            var ensemble = Start(seed, 3, flush, roundTrip);
            ensemble.Leader!.Crash(closesConnections: false);
            ensemble.RunUntilAllWrite();
            Assert.False(ensemble.HasLostMajority, $"seed {seed}");
        }
    }

    [Theory]
    [MemberData(nameof(Hardware))]
    public void Transfer_succeeds_under_load(int servers, int flush, int roundTrip)
    {
        var ensemble = Start(seed: 1, servers, flush, roundTrip);
        long term = ensemble.Term;
        var target = ensemble.Servers.First(server => server != ensemble.Leader);
        var transfer = ensemble.Leader!.Member!.ExecuteAsync(new Command(CommandKind.Transfer) { ServerId = target.Id.Server });
        ensemble.RunUntil(() => transfer.IsCompleted);
        Assert.Equal(("", target.Id, term + 1), (ReasonOf(transfer), ensemble.Leader?.Id, ensemble.Term));

        static string ReasonOf(Task<CommandResult> completed) => completed.Result.Reason;
    }

    [Fact]
    public void Killed_leader_is_replaced_within_150_ms_on_fast_hardware()
    {
        for (int seed = 1; seed <= 10; seed++)
        {
            var ensemble = Start(seed, 3);
            ensemble.Leader!.Crash(closesConnections: true);
            ensemble.RunUntil(() => ensemble.Leader is not null, maxMilliseconds: 150);
        }
    }

    [Fact]
    public void Candidate_with_a_fast_disk_backs_off_for_a_slow_voter()
    {
        var ensemble = Start(seed: 1, 3);
        var leader = ensemble.Leader!;
        ensemble.Servers.First(server => server != leader).FlushDelay = 2000;
        ensemble.Run(5_000);
        leader.Crash(closesConnections: true);
        ensemble.RunUntil(() => ensemble.Leader is not null, maxMilliseconds: 40_000);
    }

    [Fact]
    public void Leader_whose_disk_hangs_is_replaced_after_the_disk_timeout()
    {
        var ensemble = Start(seed: 1, 3);
        var stalled = ensemble.Leader!;
        stalled.StallDisk(60_000);
        // Simulated clocks are up to 30 % fast or slow.
        Assert.InRange(ensemble.RunUntil(() => ensemble.Leader is { } leader && leader != stalled), 3_000, 9_000);
        ensemble.Run(2_000);
        Assert.Equal(DiskState.Stalled, stalled.Member!.ReadStatus().Disk);
    }

    [Fact]
    public void Follower_whose_disk_hangs_is_missing_until_it_has_caught_up()
    {
        var ensemble = Start(seed: 1, 3);
        var leader = ensemble.Leader!.Member!;
        var follower = ensemble.Servers.First(server => server != ensemble.Leader);
        follower.StallDisk(10_000);
        ensemble.Run(8_000);
        Assert.Equal([follower.Id.Server], leader.ReadStatus().Leading!.MissingVoters);
        Assert.True(follower.Member!.ReadStatus() is { Disk: DiskState.Stalled, IsBehind: true, LagRows: > 0 });

        ensemble.Run(4_000);
        Assert.Empty(leader.ReadStatus().Leading!.MissingVoters);
        Assert.True(follower.Member.ReadStatus() is { Disk: DiskState.Normal, IsBehind: false });
    }

    [Fact]
    public void Elections_and_transactions_are_counted()
    {
        var ensemble = Start(seed: 1, 3, flush: 500);
        var before = ensemble.Servers.ToDictionary(static server => server, static server => server.Member!.ReadStatus());
        ensemble.Leader!.Crash(closesConnections: true);
        ensemble.RunUntilAllWrite();
        var leader = ensemble.Leader!;
        foreach (var server in ensemble.Servers.Where(static server => server.Member is not null))
        {
            var (earlier, now, log) = (before[server], server.Member!.ReadStatus(), server.Member.Log);
            Assert.Equal(earlier.Elections.Count + 1, now.Elections.Count);
            Assert.InRange((now.Elections.Sum - earlier.Elections.Sum).TotalMilliseconds, 1_000, 2_500);
            Assert.Equal(
                server == leader ? ((uint)log.Tail.LastZxid, (uint)log.Committed.LastZxid, true) : (0L, 0L, false),
                (now.Proposals - earlier.Proposals, now.Commits - earlier.Commits, now.Leading is not null));
        }
    }

    private static QuietEnsemble Start(int seed, int servers, int flush = 0, int roundTrip = 0)
    {
        var ensemble = new QuietEnsemble(seed, servers, flush, roundTrip);
        ensemble.Start();
        return ensemble;
    }
}
