using System.Globalization;

namespace Coordination.Simulation.Tests.Clusters.Faults;

/// <summary>A fault in a run.</summary>
/// <param name="At">When it begins.</param>
/// <param name="Kind">The kind of the fault.</param>
/// <param name="Target">The index of the silo or client.</param>
/// <param name="Length">Its duration.</param>
internal sealed record Fault(TimeSpan At, FaultKind Kind, int Target, TimeSpan Length)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{At.TotalMilliseconds:0} ms: {Kind} {Target} for {Length.TotalMilliseconds:0} ms");
}
