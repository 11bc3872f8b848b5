using Coordination.Server.Background;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Adds a sample to the history in each interval.</summary>
/// <remarks>The findings about slow disks rest on these samples, so this task reads only memory.</remarks>
internal sealed class SamplingTask(Sampler sampler, SampleHistory history, BackgroundTasks tasks, TimeProvider time)
{
    private const int Interval = SampleHistory.IntervalSeconds * 1000;
    // A timer can fire early.
    private const int MinPause = Interval / 5;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("sampling of the figures");
        while (true)
        {
            long now = time.GetUtcNow().ToUnixTimeMilliseconds();
            long end = (((now + MinPause) / Interval) + 1) * Interval;
            var pause = TimeSpan.FromMilliseconds(end - now);
            task.Progressed(pause);
            await Task.Delay(pause, time, cancellationToken);
            history.Add(sampler.Take(end));
        }
    }
}
