using Coordination.Inspection.Diagnosing;
using Coordination.Storage;
using Coordination.Storage.Segments;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds damage in the log of a standalone silo, which has no other server to repair it.</summary>
internal sealed class DamageChecks(ILog log) : IChecks
{
    public IEnumerable<Finding> Find(string address)
    {
        if (log is not SegmentLog { Damage: { } cause })
            yield break;
        yield return Finding.Critical(
            Causes.Damaged, $"The log of {address} is damaged, so the history and restore --log fail at that row.", $"{cause}.",
            "Make a new backup before you restart the silo, and check that disk. The finding ends when the row is trimmed.");
    }
}
