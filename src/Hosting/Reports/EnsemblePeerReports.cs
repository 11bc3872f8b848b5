using System.Text.Json;
using Coordination.Consensus;
using Coordination.Ensemble.Reports;
using Coordination.Ensemble.Store;
using Coordination.Server.Cluster;

namespace Coordination.Hosting.Reports;

/// <summary>Asks and answers on the port of the ensemble, which every server reaches and which authenticates both sides.</summary>
internal sealed partial class EnsemblePeerReports(
    EnsembleStore store, ClusterView cluster, ReportClient client, ReportServer server, OwnReports own,
    ILogger<EnsemblePeerReports> logger) : IPeerReports
{
    // A silo of 0.8.0 drops a response without a first line. A reader of JSON skips the empty line.
    private const char EndOfFirstLine = '\n';

    public string Remedy => "Unless it is just starting, check its process and its port in --ensemble.";

    /// <summary>Answers the other servers until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancellationToken) => server.RunAsync(AnswerAsync, cancellationToken);

    public IReadOnlyList<Task<string?>> Ask(ReportRequest request, int maxSilos, CancellationToken cancellationToken)
    {
        string text = JsonSerializer.Serialize(request, ReportJson.Default.ReportRequest);
        return [.. Others().Shuffle().Take(maxSilos).Select(AskAsync)];

        async Task<string?> AskAsync(MemberId member)
        {
            try
            {
                return await client.AskAsync(member, text, cancellationToken);
            }
            catch (OperationCanceledException)
            {
                return null;
            }
        }
    }

    private MemberId[] Others() =>
        [.. store.State.Servers.Where(other => other.Id != cluster.ServerId).Select(static other => other.Member)];

    private async Task<string?> AnswerAsync(string text, CancellationToken cancellationToken)
    {
        try
        {
            return JsonSerializer.Deserialize(text, ReportJson.Default.ReportRequest) is { } request
                && await own.AnswerAsync(request, cancellationToken) is { } report ? EndOfFirstLine + report : null;
        }
        catch (Exception failure)
        {
            // These two mean that the silo is busy or stops.
            if (failure is not (OperationCanceledException or ObjectDisposedException))
                LogFailed(failure);
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot create a report for another server")]
    private partial void LogFailed(Exception e);
}
