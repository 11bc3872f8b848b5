using System.Globalization;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Reports;
using Coordination.Inspection.Diagnosing;
using Coordination.Inspection.Servers;
using Coordination.Server;
using Coordination.Server.Cluster;
using Coordination.WebConsole;
using Coordination.WebConsole.Servers;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>Combines the reports of all silos.</summary>
internal sealed class ClusterReports(IServiceProvider services)
{
    private const int MaxLag = 1000;
    private const int MaxLagChecks = 2;
    private const int SessionsPerLock = 256;

    private static readonly TimeSpan _lagCheckPause = TimeSpan.FromMilliseconds(500);

    private SiloReporter Own => field ??= ActivatorUtilities.CreateInstance<SiloReporter>(services);

    private ClusterView Cluster => services.GetRequiredService<ClusterView>();

    private IPeerReports Peers => services.GetRequiredService<IPeerReports>();

    public async Task<ClusterReport> ReadClusterAsync(CancellationToken cancellationToken)
    {
        var statuses = await ReadStatusesAsync(cancellationToken);
        long last = statuses.Max(static status => status.Zxid);
        // A silo that only responded earlier than another does not lag.
        if (statuses.Any(status => status.Zxid < last))
            statuses = await ReadStatusesAsync(cancellationToken);
        // Under load, a silo is thousands of transactions behind whenever it pauses for a moment.
        for (int i = 0; i < MaxLagChecks && statuses.Any(status => ServerStatus.LagOf(status.Zxid, last) > MaxLag); i++)
        {
            await Task.Delay(_lagCheckPause, cancellationToken);
            statuses = await ReadStatusesAsync(cancellationToken);
        }
        List<ServerReport> servers = [.. statuses.Select(status => Describe(status, last))];
        List<Finding> problems =
        [
            .. statuses.SelectMany(static status => status.Problems),
            .. servers.Where(static server => server.Lag > MaxLag).Select(static server => new Finding(
                $"{server.Address} is {server.Lag:N0} transactions behind.", "Check its CPU load and its network.", Causes.Behind,
                Severities.Critical, $"It has applied the log up to {server.Zxid}.", server.Address)),
        ];
        foreach (var silo in Cluster.Present.Where(silo => statuses.All(status => status.Identity != silo.Identity)))
        {
            string address = silo.Entry.ClientAddress;
            servers.Add(new ServerReport(address) { Id = silo.Number });
            problems.Add(new Finding(
                $"{address} does not respond to this silo.", Peers.Remedy, Causes.NoResponse, Severities.Warning,
                $"It is registered, but has sent no report within {PeerReportExtensions.Timeout.TotalSeconds} s.", address));
        }
        servers.AddRange([.. FindAbsent().DistinctBy(static one => one.Id).Where(one => servers.All(other => other.Id != one.Id))]);
        return new ClusterReport(
            [.. servers.OrderBy(static server => server.Address, StringComparer.Ordinal)], Finding.Combine(problems), []);
    }

    public async Task<FigureReport> ReadFiguresAsync(int seconds, CancellationToken cancellationToken)
    {
        var others = await Peers.ReadAllAsync(
            new(ReportKind.Figures, seconds.ToString(CultureInfo.InvariantCulture)), ReportJson.Default.ServerFigures,
            cancellationToken);
        return new FigureReport(
            SampleHistory.IntervalSeconds,
            [.. others.Append(Own.ReadFigures(seconds)).OrderBy(static server => server.Address, StringComparer.Ordinal)]);
    }

    public async Task<SessionList> ReadSessionsAsync(CancellationToken cancellationToken)
    {
        var others = await Peers.ReadAllAsync(new(ReportKind.Sessions), ReportJson.Default.ListSessionInfo, cancellationToken);
        var reported = new Dictionary<string, SessionInfo>();
        // A session that has just moved is in two reports.
        foreach (var session in others.SelectMany(static list => list).Concat(Own.ReadSessions())
            .OrderBy(static session => session.IsConnected))
            reported[session.Id] = session;
        var sessions = ReadLoggedSessions().Select(logged => (reported.GetValueOrDefault(logged.Id) ?? logged) with
        {
            TimeoutMilliseconds = logged.TimeoutMilliseconds,
            Ephemerals = logged.Ephemerals,
        });
        bool isComplete = others.Count + 1 >= Cluster.Present.Count;
        return new SessionList([.. sessions], isComplete ? [] : ["A silo does not respond, so some addresses are missing."]);
    }

    private ServerReport Describe(SiloStatus status, long lastZxid) => status.Report with
    {
        Id = Cluster.Silos.FirstOrDefault(silo => silo.Identity == status.Identity)?.Number,
        Lag = ServerStatus.LagOf(status.Zxid, lastZxid),
    };

    // The servers of an ensemble are needed even after an orderly stop. Other silos are missed only if they have vanished.
    private IEnumerable<ServerReport> FindAbsent() =>
    [
        .. services.GetRequiredService<MembershipChecks>().Vanished
            .Select(static silo => new ServerReport(silo.Address) { Id = silo.Number }),
        .. services.GetRequiredService<ModeHealth>().FindAbsent()
            .Select(static member => new ServerReport(member.ClientAddress) { Id = member.Id }),
    ];

    private List<SessionInfo> ReadLoggedSessions()
    {
        var replica = services.GetRequiredService<Replica>();
        long[] ids;
        using (replica.Lock.EnterRead())
            ids = [.. replica.State.Sessions.Keys];
        var sessions = new List<SessionInfo>(ids.Length);
        foreach (long[] chunk in ids.Chunk(SessionsPerLock))
        {
            replica.Lock.YieldToWriter();
            using (replica.Lock.EnterRead())
            {
                foreach (long id in chunk)
                {
                    if (!replica.State.Sessions.TryGetValue(id, out var open))
                        continue;
                    sessions.Add(new SessionInfo(Ids.Format(id))
                    {
                        TimeoutMilliseconds = open.TimeoutMilliseconds,
                        Ephemerals = open.Ephemerals.Count,
                    });
                }
            }
        }
        return sessions;
    }

    private async Task<List<SiloStatus>> ReadStatusesAsync(CancellationToken cancellationToken) =>
    [
        .. await Peers.ReadAllAsync(new(ReportKind.Status), ReportJson.Default.SiloStatus, cancellationToken),
        Own.ReadStatus(),
    ];
}
