using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Store;
using Coordination.Hosting.Diagnosing;
using Coordination.Inspection.Diagnosing;

namespace Coordination.Hosting.Ensembles;

/// <summary>Finds servers that are rejected, and servers whose stored address is outdated.</summary>
internal sealed class AddressChecks(EnsembleStore store) : IChecks
{
    /// <param name="report">That of the member.</param>
    /// <param name="address">The client address of its server.</param>
    public static IEnumerable<Finding> Describe(ScreenReport report, string address)
    {
        foreach (var stranger in report.Strangers)
        {
            yield return Finding.Warning(
                Causes.OtherEnsemble, $"{address} has found that {stranger.Description}.",
                "The two servers reach and authenticate each other, but exchange no data.", $"{stranger.Remedy}.");
        }
        foreach (var moved in report.Moved)
        {
            yield return Finding.Warning(
                Causes.MovedServer, $"In this ensemble, {moved.Description}.",
                "A server that starts without that address in its --ensemble can reject it as a copy.", $"{moved.Remedy}.");
        }
    }

    public IEnumerable<Finding> Find(string address) => Describe(store.ReadScreenReport(), address);
}
