using Coordination.Engine.Log;
using Coordination.Engine.Tests.Checks;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Properties;

/// <summary>Properties of all random histories.</summary>
public sealed class HistoryProperties(ITestOutputHelper output)
{
    [Trait("Length", "long")]
    [Fact]
    public void Tree_invariants_hold_after_every_entry() =>
        PropertyRun.ForAll(output, 150, 250, Histories.All, history =>
        {
            using var silo = new WritingSilo(batches: true, reusesValidator: true);
            silo.Execute(history);
            var state = CheckpointRows.Genesis().Load();
            foreach (byte[] body in silo.Log)
            {
                FoldCheck.ApplyAll(state, [body]);
                TreeInvariants.Check(state);
            }
        });

    [Trait("Length", "long")]
    [Fact]
    public void Replay_and_checkpoints_lead_to_the_same_state() =>
        PropertyRun.ForAll(output, 60, 250, Histories.All, history =>
        {
            using var silo = new WritingSilo(batches: true, reusesValidator: true);
            silo.Execute(history);
            FoldCheck.Check(CheckpointRows.Genesis(), silo.Log, silo.State);
        });

    [Trait("Length", "long")]
    [Fact]
    public void Batched_validation_has_the_same_results() =>
        PropertyRun.ForAll(output, 200, 300, Histories.All, history =>
        {
            // A loss discards writes in flight, which only batched validation has.
            var withoutLosses = history.Where(step => step.Kind != StepKind.Lose).ToList();
            using var batched = new WritingSilo(batches: true, reusesValidator: true);
            using var single = new WritingSilo(batches: false, reusesValidator: true);
            batched.Execute(withoutLosses);
            single.Execute(withoutLosses);
            Assert.Equal(string.Concat(single.Results), string.Concat(batched.Results));
            Assert.Equal(EntriesOf(single.Log), EntriesOf(batched.Log));
            Assert.Equal(StateText.Of(single.State, single.Log), StateText.Of(batched.State, batched.Log));
        });

    [Trait("Length", "long")]
    [Fact]
    public void Restarted_validator_behaves_like_a_new_one() =>
        PropertyRun.ForAll(output, 200, 300, Histories.All, history =>
        {
            using var restarting = new WritingSilo(batches: true, reusesValidator: true);
            using var replacing = new WritingSilo(batches: true, reusesValidator: false);
            restarting.Execute(history);
            replacing.Execute(history);
            Assert.Equal(string.Concat(replacing.Results), string.Concat(restarting.Results));
            Assert.Equal(EntriesOf(replacing.Log), EntriesOf(restarting.Log));
        });

    [Fact]
    public void Log_entries_round_trip() =>
        PropertyRun.ForAll(output, 150, 250, Histories.All, history =>
        {
            using var silo = new WritingSilo(batches: true, reusesValidator: true);
            using var writer = new BatchWriter();
            silo.Execute(history);
            foreach (byte[] body in silo.Log)
                Assert.Equal(body, EntryCopy.Of(body, writer));
        });

    private static string EntriesOf(IEnumerable<byte[]> log)
    {
        using var writer = new BatchWriter();
        foreach (byte[] body in log)
            EntryCopy.Append(body, writer);
        return Convert.ToHexString(writer.Body.Span);
    }
}
