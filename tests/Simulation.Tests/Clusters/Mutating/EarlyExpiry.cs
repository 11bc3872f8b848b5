namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The clock that measures the silence of clients is too fast, so sessions expire too early.</summary>
internal sealed class EarlyExpiry : Mutations
{
    public override TimeProvider SessionClock(TimeProvider time) => new FastTime(time);

    private sealed class FastTime(TimeProvider time) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => 2 * time.GetTimestamp();
    }
}
