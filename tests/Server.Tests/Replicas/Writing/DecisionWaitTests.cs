using Coordination.Server.LogGrain;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>How long a silo waits for a writer that decides nothing. Times are in milliseconds.</summary>
public sealed class DecisionWaitTests
{
    private readonly ManualTimeProvider _time = new();

    [Theory]
    [InlineData(true, 2, false, 300, 310)]
    [InlineData(true, 99, false, 300, 310)]
    [InlineData(false, 1000, false, 300, 310)]
    [InlineData(true, 150, true, 300, 310)]
    [InlineData(true, 150, false, 5000, 5500)]
    public void Only_slow_commits_beside_an_answering_writer_extend_the_wait(bool answers, int commit, bool fails, int min, int max)
    {
        var wait = new DecisionWait(new TermTimes(_time), _time);
        // The second wait must not depend on the first.
        for (int round = 0; round < 2; round++)
        {
            long began = _time.GetTimestamp();
            wait.Observe(TimeSpan.Zero);
            for (int step = 0; step < 1000 && !wait.IsOver; step++)
            {
                wait.CheckDatabase(answers ? TimeSpan.Zero : TimeSpan.FromSeconds(1), Commit);
                _time.Advance(TimeSpan.FromMilliseconds(10));
                wait.Observe(_time.GetElapsedTime(began));
            }
            Assert.InRange(_time.GetElapsedTime(began).TotalMilliseconds, min, max);
        }

        void Commit()
        {
            _time.Advance(TimeSpan.FromMilliseconds(commit));
            if (fails)
                throw new LogUnavailableException("the connection broke");
        }
    }
}
