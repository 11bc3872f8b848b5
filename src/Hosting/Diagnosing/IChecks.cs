using Coordination.Inspection.Diagnosing;

namespace Coordination.Hosting.Diagnosing;

/// <summary>A part of the <see cref="SiloDiagnosis"/>.</summary>
internal interface IChecks
{
    /// <summary>Reads only what is in memory, so that it also responds while the disk or the database does not.</summary>
    /// <param name="address">The name of this silo in texts.</param>
    IEnumerable<Finding> Find(string address);
}
