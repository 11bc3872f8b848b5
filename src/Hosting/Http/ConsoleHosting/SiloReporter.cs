using Coordination.Engine.Security;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Inspection.Diagnosing;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Coordination.WebConsole;
using Coordination.WebConsole.Servers;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.FourLetterWords;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>The state of one silo incarnation.</summary>
internal sealed record SiloStatus(Guid Identity, long Zxid, ServerReport Report, IReadOnlyList<Finding> Problems);

/// <summary>Describes what only this silo knows: its health, and the clients of its sessions.</summary>
internal sealed class SiloReporter(
    SiloOptions options, Replica replica, ServingState serving, ServingPermission permission, ServerMonitor monitor,
    ServerStatistics statistics, CommitMetrics commits, ConnectionTable connections, SessionTracker tracker,
    SiloDiagnosis diagnosis, SampleHistory history, ModeHealth mode)
{
    private string Address => field ??= options.ReportedAddress;

    /// <summary>The identities other than the address, without the hashes of passwords.</summary>
    public static string[] NamesOf(IEnumerable<Identity> identities) =>
    [
        .. identities.Where(static one => one.Scheme != AuthenticationScheme.Ip).Select(static identity => identity.Scheme switch
        {
            AuthenticationScheme.Super => "superuser",
            AuthenticationScheme.Digest => $"{identity.Scheme}:{identity.Id.Split(':')[0]}",
            _ => identity.ToString(),
        }),
    ];

    public SiloStatus ReadStatus()
    {
        var sizes = monitor.MeasureSizes();
        var report = new ServerReport(Address)
        {
            Role = serving.Name,
            Zxid = Ids.Format(sizes.Zxid),
            LeaseMilliseconds = permission.LeaseEnd == long.MaxValue ? null : Math.Max(0, permission.LeaseEnd - permission.Now),
            Connections = connections.Count,
            // ZooKeeper's count includes the root twice.
            Znodes = sizes.Znodes - 1,
            Requests = statistics.Received,
            MeasuredRequests = statistics.ReadTimes.Count + statistics.WriteTimes.Count,
            LatencyMilliseconds = (statistics.ReadTimes.Sum + statistics.WriteTimes.Sum) / 1000.0,
            QueueLength = monitor.Outstanding,
            MemoryBytes = Environment.WorkingSet,
            Commits = commits.FlushTimes.Count,
            FlushMilliseconds = mode.MemberFlushTime?.TotalMilliseconds,
            Elections = mode.Elections,
        };
        return new SiloStatus(replica.Identity, sizes.Zxid, report, diagnosis.Find());
    }

    public ServerFigures ReadFigures(int seconds)
    {
        var samples = history.Read(TimeSpan.FromSeconds(seconds));
        return new ServerFigures(
            Address, Exact(static each => each.Time), Rounded(static each => each.Requests), Rounded(static each => each.Commits),
            Rounded(static each => each.ReadP50), Rounded(static each => each.ReadP99), Rounded(static each => each.WriteP50),
            Rounded(static each => each.WriteP99), Rounded(static each => each.WriteQueue), Rounded(static each => each.WriteFlush),
            Rounded(static each => each.WriteReplication), Exact(static each => each.QueueLength),
            Exact(static each => each.Connections), Exact(static each => each.MemoryBytes));

        T[] Exact<T>(Func<Sample, T> read) => [.. samples.Select(read)];

        double?[] Rounded(Func<Sample, double> read) =>
            Exact(sample => double.IsFinite(read(sample)) ? Math.Round(read(sample), 3) : (double?)null);
    }

    /// <summary>The sessions that this silo owns, without the facts that every silo has.</summary>
    public List<SessionInfo> ReadSessions()
    {
        var sessions = new Dictionary<long, SessionInfo>();
        long now = tracker.Now;
        foreach (var (id, _) in tracker.Expiries)
        {
            if (tracker.Find(id) is not { } session)
                continue;
            sessions[id] = new SessionInfo(Ids.Format(id))
            {
                Server = Address,
                // The sessions of Orleans clients have no connection, but send heartbeats.
                IsConnected = session.Identities is null ? null : false,
                Address = session.Identities?.FirstOrDefault(static identity => identity.Scheme == AuthenticationScheme.Ip).Id,
                ClientName = session.ClientName,
                Identities = NamesOf(session.Identities ?? []),
                SilentMilliseconds = Math.Max(0, now - Math.Max(session.LastHeard, permission.LastInterruption)),
                Watches = 0,
            };
        }
        foreach (var (remote, traffic) in connections.Connections)
        {
            if (traffic.Connection is not { } connection || !sessions.TryGetValue(connection.Session.Id, out var session))
                continue;
            sessions[connection.Session.Id] = session with
            {
                IsConnected = true,
                Address = remote.ToString(),
                ConnectedSince = DateTimeOffset.FromUnixTimeMilliseconds(traffic.ToFigures(remote).Established),
                Watches = connection.Watcher.Watched.Count,
                IsConsole = remote is ConsoleEndPoint,
            };
        }
        return [.. sessions.Values];
    }
}
