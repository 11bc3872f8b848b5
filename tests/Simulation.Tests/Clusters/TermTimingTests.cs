using Coordination.Engine.Log;
using Coordination.Simulation.Tests.Clusters.Mutating;
using Coordination.Simulation.Tests.Clusters.Silos;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>Which delays end a term of the log grain, and when.</summary>
[Trait("Length", "long")]
public sealed class TermTimingTests : IDisposable
{
    private static readonly SimulationShape s_shape = new()
    {
        HasLogGrain = true,
        Clients = 8,
        Lease = TimeSpan.FromSeconds(10),
        MinTimeout = TimeSpan.FromSeconds(30),
        MaxTimeout = TimeSpan.FromSeconds(30),
        ThinkTime = TimeSpan.FromMilliseconds(30),
        LogRetention = 1 << 20,
    };

    private readonly World _world = StartWorld();
    private readonly SimulatedSilo _writer;
    private readonly long _earlierTurns;

    public TermTimingTests()
    {
        while (_world.Checker.Counts.RowsInTerms < 50 && _world.Simulator.Now < TimeSpan.FromSeconds(20))
            Pass(100);
        _writer = Assert.Single(_world.Silos, static silo => silo.Sequencer?.Inbox is not null);
        _earlierTurns = Turns;
    }

    private long Turns => _world.Checker.Counts.Rows - _world.Checker.Counts.RowsInTerms;

    private bool HasTermEnded => Turns > _earlierTurns;

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(250)]
    [InlineData(400)]
    [InlineData(800)]
    [InlineData(4000)]
    public void Term_survives_commits_that_stall_for_all_silos(int milliseconds)
    {
        _world.Network.StallCommits(TimeSpan.FromMilliseconds(milliseconds));
        Pass(milliseconds);
        long rows = _world.Checker.Counts.Rows;
        Pass(1000);
        Assert.False(HasTermEnded);
        Assert.True(_world.Checker.Counts.Rows > rows + 10);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Writer_that_is_paused_or_alone_loses_the_database_gets_no_more_time(bool isPaused)
    {
        if (isPaused)
            _writer.Process.PauseUntil(TimeSpan.FromMinutes(1));
        else
            _world.Network.Cut(_writer.Index, TimeSpan.FromMinutes(1));
        // The timeout of 300 ms begins with the next write of a client.
        Pass(380);
        Assert.True(HasTermEnded);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Term_continues_without_early_rows_while_questions_fail_or_run_out(bool fail)
    {
        _world.Network.CommitAnswer = () => fail ? throw new LogUnavailableException("too many connections") : default;
        Pass(500);
        var without = Measure(1000);
        _world.Network.CommitAnswer = null;
        Pass(2000);
        var with = Measure(1000);

        Assert.False(HasTermEnded);
        Assert.Equal(0, without.Questions);
        Assert.InRange(without.Rows, with.Rows / 2, long.MaxValue);
        Assert.InRange(with.Questions, 10, int.MaxValue);

        (long Rows, int Questions) Measure(int milliseconds)
        {
            long rows = _world.Checker.Counts.Rows;
            int questions = _world.Network.CommitQuestions;
            Pass(milliseconds);
            return (_world.Checker.Counts.Rows - rows, _world.Network.CommitQuestions - questions);
        }
    }

    [Fact]
    public void Requests_of_a_term_pass_the_sequencer()
    {
        int calls = _world.LogGrain.SequencerCalls;
        Pass(1000);
        Assert.InRange(_world.LogGrain.SequencerCalls - calls, 10, int.MaxValue);
    }

    [Fact]
    public void Term_of_a_writer_without_a_sequencer_lasts()
    {
        _world.LogGrain.HasSequencer = false;
        // That ends the present term.
        _writer.Process.PauseUntil(_world.Simulator.Now + TimeSpan.FromSeconds(1));
        Pass(10_000);
        var (calls, turns, rows) = (_world.LogGrain.SequencerCalls, Turns, _world.Checker.Counts.RowsInTerms);
        Pass(5000);

        Assert.Equal((calls, turns), (_world.LogGrain.SequencerCalls, Turns));
        Assert.InRange(_world.Checker.Counts.RowsInTerms - rows, 50, long.MaxValue);
    }

    // Some seeds start a silo of an older version, beside which no term begins.
    private static World StartWorld()
    {
        for (int seed = 1; ; seed++)
        {
            var world = new World(seed, s_shape, Mutations.None);
            world.Start([]);
            if (world.Silos.All(static silo => silo.Level == LogFormat.MaxLevel))
                return world;
            world.Dispose();
        }
    }

    private void Pass(int milliseconds)
    {
        _world.Simulator.RunUntil(_world.Simulator.Now + TimeSpan.FromMilliseconds(milliseconds));
        Assert.Null(_world.Simulator.Failure);
    }
}
