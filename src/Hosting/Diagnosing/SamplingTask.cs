using Coordination.Server.Background;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Adds a sample to the history in each interval, and checks the certificates.</summary>
internal sealed class SamplingTask(
    Sampler sampler, SampleHistory history, CertificateChecks certificates, BackgroundTasks tasks, TimeProvider time)
{
    private const int Interval = SampleHistory.IntervalSeconds * 1000;
    // A timer can fire early.
    private const int MinPause = Interval / 5;

    private BackgroundTask? _task;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            RefreshCertificates();
            long now = time.GetUtcNow().ToUnixTimeMilliseconds();
            long end = (((now + MinPause) / Interval) + 1) * Interval;
            await Task.Delay(TimeSpan.FromMilliseconds(end - now), time, cancellationToken);
            history.Add(sampler.Take(end));
        }
    }

    private void RefreshCertificates()
    {
        try
        {
            certificates.Refresh();
            _task?.Succeeded();
        }
        catch (InvalidDataException failure)
        {
            (_task ??= tasks.Get("check of the certificates")).Failed(failure);
        }
    }
}
