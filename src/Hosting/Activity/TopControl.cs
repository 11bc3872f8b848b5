using System.Text;
using System.Text.Json;
using Coordination.Engine;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Options;
using Coordination.Hosting.Reports;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Activity;
using Coordination.Server.Cluster;
using Coordination.Server.Fairness;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Hosting.Activity;

/// <summary>Combines the busiest clients and paths of all silos.</summary>
internal sealed class TopControl(
    ActivityRecorder recorder, Replica replica, SlowedClients slowed, ClusterView cluster, SiloOptions options,
    FrontendOptions frontend, IPeerReports peers) : IControlHandler
{
    private const int MaxSlowed = 10;

    // A report takes milliseconds, and every client may ask for one.
    private readonly SemaphoreSlim _gate = new(1);

    public IEnumerable<ControlOperation> Operations => [new(OperationCode.Top, ControlAccess.Administrator, AnswerAsync)];

    public async Task<(ErrorCode Error, byte[] Response)> AnswerAsync(
        byte[] request, ControlCaller caller, CancellationToken cancellationToken)
    {
        if (Decode(request) is not { } query)
            return (ErrorCode.BadArguments, []);
        var passed = new SiloTopQuery(query.Path, query.By, caller.Session.Identities);
        var asking = peers.ReadAllAsync(
            new ReportRequest(ReportKind.Top, JsonSerializer.Serialize(passed, SiloTopJson.Default.SiloTopQuery)),
            PeerTopJson.Default.PeerTopReport, cancellationToken);
        PeerTopReport[] reports = [await ReadOwnAsync(passed, cancellationToken), .. await asking];
        var report = Combine(reports, query, MaySeeClients(caller));
        return (ErrorCode.Ok, JsonSerializer.SerializeToUtf8Bytes(report, TopReportJson.Default.TopReport));
    }

    /// <summary>Answers the query of another silo.</summary>
    public async Task<string> ReportAsync(string query, CancellationToken cancellationToken)
    {
        var report = await ReadOwnAsync(JsonSerializer.Deserialize(query, SiloTopJson.Default.SiloTopQuery)!, cancellationToken);
        return JsonSerializer.Serialize(report, PeerTopJson.Default.PeerTopReport);
    }

    private static TopQuery? Decode(byte[] request)
    {
        try
        {
            var body = new JuteReader(request);
            var path = body.ReadUtf8();
            var query = new TopQuery(Encoding.UTF8.GetString(path), (TopOrder)body.ReadInt(), body.ReadInt());
            bool isValid = ZnodePath.IsValid(path) && Enum.IsDefined(query.By) && query.Limit is > 0 and <= TopQuery.MaxLimit;
            return isValid ? query : null;
        }
        catch (MalformedRecordException)
        {
            return null;
        }
    }

    // Those callers can list the clients anyway: on the page of sessions, or with the four-letter word.
    private bool MaySeeClients(ControlCaller caller) => caller.Remote is IInProcessEndPoint
        || frontend.AllFourLetterWords || frontend.FourLetterWords.Contains("cons") || caller.IsPermitted;

    private TopReport Combine(PeerTopReport[] reports, TopQuery query, bool withClients)
    {
        List<string> notes = [.. reports.SelectMany(static report => report.Notes).Distinct()];
        if (DescribeMissing(reports) is { } missing)
            notes.Add(missing);
        var clients = TopRanking.Clients(reports.SelectMany(static report => report.Clients), query.By, query.Limit);
        var paths = TopRanking.Paths(reports.SelectMany(static report => report.Paths), query.By, query.Limit);
        List<string> delays = withClients ? [.. reports.SelectMany(static report => report.Slowed)] : [];
        notes.AddRange(delays);
        if (!withClients)
        {
            notes.Add("Clients are left out. They are shown to administrators, and if the silo permits the four-letter word cons.");
            (clients, paths) = ([], paths.ConvertAll(static path => path with { Client = null, ClientShare = 0 }));
        }
        return new TopReport(
            reports.Max(static report => report.Seconds), Round(TopRanking.Sum(reports.Select(static report => report.Total))),
            clients.ConvertAll(static row => row with { Rates = Round(row.Rates), PathShare = Round(row.PathShare) }),
            paths.ConvertAll(static row => row with { Rates = Round(row.Rates), ClientShare = Round(row.ClientShare) }), notes)
        {
            Slowed = delays,
        };
    }

    // A server of an ensemble stays a member after its silo was declared dead.
    private string? DescribeMissing(PeerTopReport[] reports)
    {
        var members = cluster.Members;
        if (reports.Length >= members.Count)
            return null;
        var reported = cluster.Silos.Where(silo => reports.Any(report => report.Silo == silo.Identity));
        var silent = members.ExceptBy(reported.Select(static silo => silo.Number), static member => member.Id)
            .Select(static member => member.ClientAddress is "" ? $"server {member.Id}" : member.ClientAddress);
        return $"Only {reports.Length} of {members.Count} silos are included. No response from {string.Join(", ", silent)}. "
            + peers.Remedy;
    }

    private static double Round(double value) => Math.Round(value, 3);

    private static Rates Round(Rates rates) =>
        new(Round(rates.Requests), Round(rates.Bytes), Round(rates.Watches), Round(rates.Errors));

    private async Task<PeerTopReport> ReadOwnAsync(SiloTopQuery query, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken);
        try
        {
            string address = options.ReportedAddress;
            var own = new SiloTop(recorder, replica, address).Read(query);
            string[] delays = [.. slowed.Read().Take(MaxSlowed).Select(client => SharingChecks.Describe(client, address))];
            return new PeerTopReport(own.Seconds, own.Total, own.Clients, own.Paths, own.Notes, delays, replica.Identity);
        }
        finally
        {
            _gate.Release();
        }
    }
}
