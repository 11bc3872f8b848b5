namespace Coordination.Hosting.Diagnosing;

/// <summary>The rules that judge the last samples. The oldest sample is the first.</summary>
internal static class Trends
{
    /// <summary>How long a past fault remains a finding, so that an operator who is called still sees it.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(5);

    public static readonly TimeSpan WaveLength = TimeSpan.FromSeconds(30);

    private const int MinSlowSamples = 3;
    private const int MinSlowFlushes = 3;
    private const int VerySlowFactor = 5;
    private const int MinWaveSessions = 10;
    private const int MinWavePercent = 5;

    // A rolling restart of three servers causes up to three elections. The alert rule has the second limit.
    private static readonly (TimeSpan Within, int Count)[] _electionLimits =
        [(TimeSpan.FromMinutes(2), 4), (TimeSpan.FromMinutes(15), 8)];

    /// <summary>Returns the flushes since the last interval in which they were fast; null unless they show a slow disk.</summary>
    /// <remarks>Single slow flushes are common. Intervals without flushes show nothing, so that rare writes are enough.</remarks>
    public static (long Flushes, double Average)? FindSlowFlushes(SampleHistory history, TimeSpan limit)
    {
        Sample[] slow =
        [
            .. Enumerable.Reverse(history.Read(Memory)).Where(static sample => sample.Flushes > 0)
                .TakeWhile(sample => sample.FlushTime >= limit.TotalMilliseconds),
        ];
        long flushes = slow.Sum(static sample => (long)sample.Flushes);
        if (limit == TimeSpan.Zero || flushes < MinSlowFlushes)
            return null;
        double average = slow.Sum(static sample => (double)sample.Flushes * sample.FlushTime) / flushes;
        return slow.Length >= MinSlowSamples || average >= VerySlowFactor * limit.TotalMilliseconds ? (flushes, average) : null;
    }

    public static (int Count, TimeSpan Within)? FindFrequentElections(SampleHistory history)
    {
        foreach (var (within, limit) in _electionLimits)
        {
            if (history.Read(within).Sum(static sample => sample.Elections) is var count && count >= limit)
                return (count, within);
        }
        return null;
    }

    /// <summary>Returns the largest wave, with the number of sessions that the silo had, and the time of the last expiry.</summary>
    public static (int Expired, int Of, DateTimeOffset Time)? FindExpiryWave(SampleHistory history)
    {
        var samples = history.Read(Memory);
        int length = (int)WaveLength.TotalSeconds / SampleHistory.IntervalSeconds;
        (int Expired, int Of, DateTimeOffset Time)? largest = null;
        for (int last = 0; last < samples.Length; last++)
        {
            if (samples[last].ExpiredSessions == 0)
                continue;
            int expired = samples[Math.Max(0, last + 1 - length)..(last + 1)].Sum(static sample => sample.ExpiredSessions);
            int of = samples[last].Sessions + expired;
            if (expired >= (largest?.Expired ?? MinWaveSessions) && 100L * expired >= (long)MinWavePercent * of)
                largest = (expired, of, DateTimeOffset.FromUnixTimeMilliseconds(samples[last].Time));
        }
        return largest;
    }
}
