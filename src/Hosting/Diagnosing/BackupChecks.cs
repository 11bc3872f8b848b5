using Coordination.Inspection.Diagnosing;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds writes that the continuous backup or its copies lack for too long, whatever the reason is.</summary>
internal sealed class BackupChecks(ContinuousBackup changes) : IChecks
{
    public IEnumerable<Finding> Find(string address)
    {
        if (changes.OverdueAge is not { } age)
            yield break;
        yield return Finding.Warning(
            Causes.UncopiedWrites, $"The continuous backup of {address} lacks the writes of the last {Duration(age)}.",
            $"A change file is due every {Duration(changes.Interval)}.",
            "Check whether --backup-dir and --backup-program respond, and how fast. Kill a program that hangs. The silo then "
            + "continues by itself.");
    }
}
