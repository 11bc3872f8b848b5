using Coordination.Engine.Security;
using Coordination.Gateway;
using Coordination.Gateway.FourLetterWords;
using Coordination.Gateway.Serving;
using Coordination.Hosting.Ensembles;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Memory;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Coordination.Storage;
using Coordination.WebConsole;
using Coordination.WebConsole.Servers;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>The state of one silo incarnation.</summary>
internal sealed record SiloStatus(Guid Identity, long Zxid, ServerReport Report, IReadOnlyList<ClusterProblem> Problems);

/// <summary>Describes what only this silo knows: its health, and the clients of its sessions.</summary>
internal sealed class SiloReporter(
    SiloOptions options, Replica replica, ILog log, ServingState serving, ServingPermission permission, ServerMonitor monitor,
    ServerStatistics statistics, CommitMetrics commits, WritePipeline pipeline, BackgroundTasks tasks, ConnectionTable connections,
    SessionTracker tracker, MemoryMonitor memory, SiloMode mode, EnsembleHealth? ensemble = null)
{
    private string Address => options.AdvertisedClientAddress;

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
        var member = ensemble?.Status;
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
            FlushMilliseconds = member?.FlushTime.TotalMilliseconds,
            Elections = member?.Elections.Count,
        };
        return new SiloStatus(replica.Identity, sizes.Zxid, report, [.. FindProblems(), .. ensemble?.FindProblems(Address) ?? []]);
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

    private IEnumerable<ClusterProblem> FindProblems()
    {
        if (serving.Mode != ServingMode.ReadWrite)
        {
            yield return new($"{Address} {mode.ReadOnlyCause.ForConsole}.", mode.ReadOnlyCause.Remedy);
        }
        else if (tracker.IsLogUnavailable(tracker.Now))
        {
            yield return new(
                $"{Address} receives no response from the log, so writes wait.",
                "Check the network, and the database or the other servers of the ensemble.");
        }
        if (serving.IsDraining)
            yield return new($"{Address} is draining.", $"After the maintenance, run coordination drain --end {Address}.");
        if (!log.IsWritable)
            yield return new(
                $"{Address} cannot write the log, so writes fail.", "Free space on the disk; the silo then continues by itself.");
        if (!pipeline.HasRoomToGrow)
        {
            yield return new(
                $"{Address} uses more memory than --memory-hard-limit, so creates and growing sets fail.",
                "Find large subtrees on the page Size and delete them, or raise the limit.");
        }
        else if (memory.IsAboveSoftLimit)
        {
            yield return new(
                $"{Address} uses more memory than --memory-soft-limit.",
                "Find large subtrees on the page Size before the hard limit is reached.");
        }
        foreach (var task in tasks.Stuck)
        {
            yield return new(
                $"On {Address}, the {task.Name} has been failing for {task.FailingFor.TotalSeconds:0} s: {task.Cause}",
                "Remove the cause; the silo retries by itself. Its log has the details.");
        }
    }
}
