using Coordination.Ensemble.Messages;
using Coordination.Protocol;
using Coordination.Simulation.Tests.Ensembles.Simulating;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>An operator's command is repeated, but an error still means that it was not applied.</summary>
public sealed class CommandOutcomeTests
{
    private const int Seeds = 10;

    [Theory]
    [InlineData(450)]
    [InlineData(700)]
    public void Removal_of_the_leader_that_ends_with_an_error_is_not_applied(int flush)
    {
        for (int seed = 1; seed <= Seeds; seed++)
        {
            var ensemble = Start(seed);
            var leader = ensemble.Leader!;
            foreach (var other in ensemble.Servers.Where(server => server != leader))
                other.FlushDelay = flush;
            var removal = leader.Member!.ExecuteAsync(new Command(CommandKind.Remove) { ServerId = leader.Id.Server });
            ExpectTrueOutcome(ensemble, removal, leader, seed);
        }
    }

    [Fact]
    public void Repetition_is_not_rejected_for_the_version_that_it_has_changed()
    {
        for (int seed = 1; seed <= Seeds; seed++)
        {
            var ensemble = Start(seed);
            var leader = ensemble.Leader!;
            var followers = ensemble.Servers.Where(server => server != leader).ToList();
            var removal = followers[0].Member!.ExecuteAsync(new Command(CommandKind.Remove)
            {
                ServerId = followers[1].Id.Server,
                Version = leader.Member!.Log.LatestState!.VisibleVersion,
            });
            ensemble.RunUntil(() => followers[2].Member!.Log.LatestState!.Find(followers[1].Id.Server) is null);
            leader.Crash(closesConnections: true);
            ExpectTrueOutcome(ensemble, removal, followers[1], seed);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(270)]
    public void Invalid_command_is_rejected_also_if_slow_responses_repeat_it(int roundTrip)
    {
        var ensemble = new QuietEnsemble(seed: 1, servers: 3, roundTrip: roundTrip);
        ensemble.Start();
        var follower = ensemble.Servers.First(server => server != ensemble.Leader);
        var transfer = follower.Member!.ExecuteAsync(new Command(CommandKind.Transfer) { ServerId = 9 });
        ensemble.RunUntil(() => transfer.IsCompleted);
        Assert.Equal(ErrorCode.BadArguments, ErrorOf(transfer));
    }

    private static QuietEnsemble Start(int seed)
    {
        var ensemble = new QuietEnsemble(seed, servers: 5);
        ensemble.Start();
        return ensemble;
    }

    // Null if the outcome is unknown.
    private static ErrorCode? ErrorOf(Task<CommandResult> call) =>
        call.Exception?.InnerException is LogUnavailableException ? null : call.Result.Error;

    private static void ExpectTrueOutcome(QuietEnsemble ensemble, Task<CommandResult> removal, SimulatedServer removed, int seed)
    {
        int id = removed.Id.Server;
        ensemble.RunUntil(() => removal.IsCompleted);
        ensemble.Servers.ToList().ForEach(static server => server.FlushDelay = 0);
        ensemble.Run(5_000);
        ensemble.RunUntil(() => ensemble.Leader is not null);
        bool isRemoved = ensemble.Leader!.Member!.Log.CommittedState!.Find(id) is null;
        if (ErrorOf(removal) is { } error)
            Assert.True(isRemoved == (error == ErrorCode.Ok), $"seed {seed}: the response is {error}, and removed is {isRemoved}");
    }
}
