using System.Globalization;
using System.Text.Json;
using Coordination.Hosting.Activity;
using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Server.Sessions;

namespace Coordination.Hosting.Reports;

/// <summary>Answers the requests of other silos, however they arrive.</summary>
internal sealed class OwnReports(SessionTracker tracker, IServiceProvider services)
{
    private const int MaxConcurrentReports = 2;

    private readonly SemaphoreSlim _slots = new(MaxConcurrentReports);

    private SiloReporter Reporter => field ??= ActivatorUtilities.CreateInstance<SiloReporter>(services);

    public bool Serves => tracker.Now is var now && tracker.MayServe(now) && !tracker.IsLogUnavailable(now);

    /// <returns>JSON; null for a kind of a later version.</returns>
    /// <exception cref="OperationCanceledException">Other reports take longer than the other silo waits.</exception>
    public async Task<string?> AnswerAsync(ReportRequest request, CancellationToken cancellationToken)
    {
        // An isolated silo depends on this response, which must not wait for those to operators.
        if (request.Kind == ReportKind.Serving)
            return JsonSerializer.Serialize(Serves, ReportJson.Default.Boolean);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(PeerReportExtensions.Timeout);
        await _slots.WaitAsync(timeout.Token);
        try
        {
            return request.Kind switch
            {
                ReportKind.Status => JsonSerializer.Serialize(Reporter.ReadStatus(), ReportJson.Default.SiloStatus),
                ReportKind.Figures => JsonSerializer.Serialize(
                    Reporter.ReadFigures(int.Parse(request.Argument, CultureInfo.InvariantCulture)),
                    ReportJson.Default.ServerFigures),
                ReportKind.Sessions => JsonSerializer.Serialize(Reporter.ReadSessions(), ReportJson.Default.ListSessionInfo),
                ReportKind.Top => await services.GetRequiredService<TopControl>().ReportAsync(request.Argument, timeout.Token),
                _ => null,
            };
        }
        finally
        {
            _slots.Release();
        }
    }
}
