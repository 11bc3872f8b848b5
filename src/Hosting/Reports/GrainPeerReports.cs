using System.Globalization;
using System.Text.Json;
using Coordination.Hosting.Clustering;
using Coordination.Silo.Clustering;
using Coordination.Silo.Http.ConsoleHosting;
using Orleans.Runtime;

namespace Coordination.Hosting.Reports;

/// <summary>Asks through grain services. Orleans has a list of the silos in memory, so this needs no database.</summary>
internal sealed class GrainPeerReports(OrleansSupervisor supervisor) : IPeerReports
{
    public string Remedy =>
        "Unless it is just starting, check its process and its silo port. Silos on different machines need --silo-address, "
        + "and embedded servers need SiloPort.";

    public IReadOnlyList<Task<string?>> Ask(ReportRequest request, int maxSilos, CancellationToken cancellationToken) =>
        supervisor.Running is { } orleans
            ? [.. orleans.OtherSilos().Shuffle().Take(maxSilos).Select(silo => AskAsync(orleans, silo, request, cancellationToken))]
            : [];

    private static async Task<string?> AskAsync(
        OrleansIncarnation orleans, SiloAddress silo, ReportRequest request, CancellationToken cancellationToken)
    {
        try
        {
            if (request.Kind == ReportKind.Serving)
            {
                bool serves = await orleans.Services.GrainServiceAt<IServingService>(silo).ServesAsync()
                    .WaitAsync(cancellationToken);
                return JsonSerializer.Serialize(serves, ReportJson.Default.Boolean);
            }
            var service = orleans.Services.GrainServiceAt<IReportService>(silo);
            var call = request.Kind switch
            {
                ReportKind.Status => service.ReadStatusAsync(),
                ReportKind.Figures => service.ReadFiguresAsync(int.Parse(request.Argument, CultureInfo.InvariantCulture)),
                ReportKind.Sessions => service.ReadSessionsAsync(),
                _ => service.ReadTopAsync(request.Argument),
            };
            return await call.WaitAsync(cancellationToken);
        }
        catch (Exception)
        {
            // The silo has stopped, or does not respond.
            return null;
        }
    }
}
