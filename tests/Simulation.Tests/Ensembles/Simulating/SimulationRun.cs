using Coordination.Consensus;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>A run in virtual time: servers found an ensemble, suffer faults for some seconds, and recover.</summary>
internal sealed class SimulationRun
{
    private const long FaultyTime = 8_000;
    private const long MaxRecoveryTime = 30_000;

    private readonly World _world;
    private readonly Faults _faults;

    private SimulationRun(int seed, Mutation mutation, List<string>? trace)
    {
        _world = new World(seed, mutation, trace)
        {
            HasWriters = seed % 4 != 0,
            HasProposals = seed % 4 <= 1,
            Upgrades = seed % 3 == 0,
            LinkDelay = seed % 11 == 0 ? 70 : 0,
        };
        // The few writes of a run never reach the real limit.
        if (seed % 5 == 0)
            mutation.Forwarding.MaxSentRequests = 8;
        var network = new Network(_world);
        int founders = _world.Any([1, 3, 3, 3, 3, 5, 5]);
        EnsembleServer[] all = [.. Enumerable.Range(1, founders + 1).Select(
            static id => new EnsembleServer(id, $"host{id}", 2888, 3888, SiloRole.Participant, ""))];
        _world.Servers.AddRange(all.Select(server => new SimulatedServer(server, all[..founders], _world, network)));
        foreach (var server in _world.Servers)
        {
            server.FlushDelay = seed % 7 == 0 ? _world.Any([0, 100, 500, 500]) : 0;
            server.Priority = seed % 5 == 0 ? _world.Random.Next(3) : 0;
            server.Settings = new(HasRoomToGrow: !_world.Chance(0.1), IsTimeToLiveEnabled: !_world.Chance(0.2));
            _world.Checker.Ledger.IsMemoryShort |= !server.Settings.HasRoomToGrow;
        }
        _faults = new Faults(_world, network, founders);
        _world.Any(_world.Servers).NeverLoads = _world.Chance(0.2);
        if (_world.Chance(0.3))
            AddStandaloneData(_world.Servers[_world.Random.Next(founders)].Disk);
    }

    /// <summary>Whether a majority of the voters have lost their folders, so that no progress is possible.</summary>
    private bool HasLostMajority => _world.Servers.Select(static server => server.Member?.Log.LatestState)
        .Append(_world.Checker.State).OfType<EnsembleState>().Select(static state => state.Membership)
        .Any(members => members.Voters.Count(voter => _world.Servers[voter.Server - 1].Id == voter) < members.Quorum);

    /// <summary>Whether the only voter has a damaged checkpoint, so that no other server can join.</summary>
    private bool HasLostCheckpoint => _world.Checker.State?.Membership.Voters is [var only]
        && _world.Servers[only.Server - 1].Damage.HasFlag(Damage.Checkpoint);

    public static Outcome Play(int seed, Mutation mutation, List<string>? trace = null)
    {
        var run = new SimulationRun(seed, mutation, trace);
        try
        {
            var checker = run._world.Checker;
            return new Outcome(Failure: null, HasRecovered: run.Play(), checker.Appends, checker.Ledger.Completed);
        }
        catch (Exception failure) when (failure is SimulationFailure or InvariantViolationException)
        {
            return new Outcome(failure is SimulationFailure ? failure.Message : $"invariant: {failure.Message}", false, 0, 0);
        }
    }

    private void AddStandaloneData(SimulatedDisk disk)
    {
        disk.AddStandalone(RowEntry.BeginEpoch(default, 7, DateTimeOffset.UnixEpoch).Row);
        disk.AddStandalone(SimulatedSilo.CreateRow(disk.Tail, 0));
        _world.Checker.Ledger.Written(default, disk.Read(default, disk.Tail.Position));
        _world.Checker.Appended(disk.Tail, isCommitted: true);
    }

    private bool Play()
    {
        foreach (var server in _world.Servers)
            _world.Clock.After(_world.Random.Next(_world.Chance(0.2) ? 1_000 : 50), server.Start);
        _world.Clock.After(_world.Random.Next(1_000), _faults.Start);
        while (_world.Clock.Now < FaultyTime)
            _world.Clock.RunNext();
        _faults.Stop();
        var checker = _world.Checker;
        var (commit, appends, reads) = (checker.Commit, checker.Appends, checker.Reads);
        // Without writes there may be no further row. A busy writer can keep all proposals out.
        while ((!_world.HasWriters && checker.Appends == appends) || checker.Reads == reads
            || !HaveAllPassed(_world.HasWriters ? commit - 1 : commit) || !HaveAllWritten())
        {
            if (_world.Clock.Now > FaultyTime + MaxRecoveryTime)
            {
                return HasLostMajority || HasLostCheckpoint
                    ? false
                    : throw new SimulationFailure($"progress: servers are stuck from row {commit} on");
            }
            _world.Clock.RunNext();
        }
        return true;
    }

    /// <summary>Whether all listed servers have their roles, and a row after a position.</summary>
    private bool HaveAllPassed(long position) => _world.Checker.State is { } state && state.Servers.All(listed =>
        _world.Servers[listed.Id - 1] is { Member: { } member } && member.Id == listed.Member
        && member.DurableCommitIndex > position
        && listed.IsVoter == (listed.Role == SiloRole.Participant));

    /// <summary>Whether each listed silo has completed a write from after the faults, if the silo of any voter can lead.</summary>
    private bool HaveAllWritten()
    {
        var loading = _world.Checker.State!.Servers.Where(listed => !_world.Servers[listed.Id - 1].NeverLoads).ToList();
        return !_world.HasWriters || !loading.Exists(static listed => listed.IsVoter)
            || loading.TrueForAll(listed => _world.Servers[listed.Id - 1].Writer?.LastDecided > FaultyTime);
    }

    /// <param name="Failure">The violation; null if there is none.</param>
    /// <param name="HasRecovered">False if a majority of the folders was lost.</param>
    /// <param name="Appends">The number of acknowledged rows.</param>
    /// <param name="Writes">The number of forwarded writes that have received their outcome.</param>
    public sealed record Outcome(string? Failure, bool HasRecovered, int Appends, int Writes);
}
