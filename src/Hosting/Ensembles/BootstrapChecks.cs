using Coordination.Hosting.Diagnosing;
using Coordination.Inspection.Diagnosing;

namespace Coordination.Hosting.Ensembles;

/// <summary>Reports a member that was restarted with <c>--no-founding false</c>.</summary>
internal sealed class BootstrapChecks : IChecks
{
    public IEnumerable<Finding> Find(string address) =>
    [
        Finding.Warning(
            Causes.BootstrapAllowed, $"{address} still has --no-founding false, although its ensemble exists.",
            "If the voters lose their data folders, they serve a new, empty tree.", "Remove the option before the next start."),
    ];
}
