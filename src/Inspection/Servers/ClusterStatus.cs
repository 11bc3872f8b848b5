using Coordination.Inspection.Diagnosing;

namespace Coordination.Inspection.Servers;

/// <summary>The status of all servers of the connection string, and what is wrong with them.</summary>
internal sealed class ClusterStatus
{
    private readonly List<Finding> _problems = [];
    private readonly List<string> _hints = [];

    private ClusterStatus(IReadOnlyList<ServerStatus> servers, int maxLag)
    {
        Servers = servers;
        foreach (var server in servers)
            Check(server, maxLag);
        // Addresses of one name that have the same transactions can lead to one server, as those of a load balancer do.
        var leaders = servers.Where(static server => server.Role is "leader" or "standalone")
            .DistinctBy(static server => server.Lag > 0 ? server.Server : server.Server.Entry).ToList();
        if (leaders.Count > 1)
        {
            string list = string.Join(", ", leaders.Select(static server => $"{server.Server} ({server.Role})"));
            Add(null, Causes.WrongServers, $"the servers do not belong to one ensemble: {list}", "Correct the list of servers.");
        }
        Findings = Finding.Combine([.. _problems, .. servers.SelectMany(FindingsOf)]);
    }

    public IReadOnlyList<ServerStatus> Servers { get; }

    /// <summary>What <c>srvr</c> and <c>mntr</c> show to be wrong. Every ZooKeeper and every version of a silo has these
    /// words.</summary>
    public IReadOnlyList<Finding> Problems => _problems;

    /// <summary>The <see cref="Problems"/>, and the diagnosis of each silo.</summary>
    public IReadOnlyList<Finding> Findings { get; }

    /// <summary>What could not be checked, and faults that are over.</summary>
    public IReadOnlyList<string> Hints => _hints;

    /// <summary>Null unless the servers are silos on PostgreSQL.</summary>
    public LogGrainReport? LogGrain =>
        LogGrainReport.Combine(Servers.Select(static server => SiloReport.Parse(server.Diag?.Text)?.LogGrain));

    /// <summary>Asks all servers. A waiting one does not show whether it is a silo, so it is asked for its diagnosis only with
    /// <paramref name="asksWaiting"/>.</summary>
    public static async Task<ClusterStatus> ReadAsync(
        ServerQueries queries, int maxLag, CancellationToken cancellationToken, bool asksWaiting = false)
    {
        var addresses = await queries.FindServersAsync(cancellationToken);
        var servers = await Task.WhenAll(addresses.Select(async server =>
        {
            var mntr = queries.AskAsync(server, "mntr", cancellationToken);
            return new ServerStatus(await queries.AskAsync(server, "srvr", cancellationToken), await mntr);
        }));
        long last = servers.Max(static server => server.Zxid ?? 0);
        // A server that only answered earlier than another does not lag.
        await Task.WhenAll(servers.Select(async server => server.Compare(
            last, server.Zxid < last ? await queries.AskAsync(server.Server, "srvr", cancellationToken) : null)));
        // Apache ZooKeeper would log the unknown word as an error.
        await Task.WhenAll(servers.Where(server => server.IsSilo || (asksWaiting && server.IsWaiting)).Select(async server =>
            server.Diag = await queries.AskAsync(server.Server, "diag", cancellationToken)));
        return new ClusterStatus(servers, maxLag);
    }

    private IEnumerable<Finding> FindingsOf(ServerStatus server)
    {
        if (server.Diag is not { } diag)
            return [];
        if (SiloReport.Parse(diag.Text) is { } report)
        {
            return report.Findings.Where(finding =>
                !_problems.Exists(problem => problem.Cause == finding.Cause && problem.Server == $"{server.Server}"));
        }
        if (server.IsWaiting)
            return [];
        _hints.Add($"the diagnosis is missing: {(diag.Text is null ? diag.Problem : $"{server.Server} has sent an invalid one")}");
        return [];
    }

    private void Add(ServerStatus? server, string cause, string text, string action) =>
        _problems.Add(new Finding(text, action, cause, Severities.Critical, Server: server?.Server.ToString()));

    private void Check(ServerStatus server, int maxLag)
    {
        var waiting = server.IsWaiting ? SiloReport.Parse(server.Diag?.Text) : null;
        if (waiting?.Findings.FirstOrDefault(static each => each.Cause == Causes.NotServing) is { } own)
        {
            _problems.Add(own with { Text = server.Srvr.Problem, Evidence = own.Text, Server = $"{server.Server}" });
            return;
        }
        if (server.Role is null)
        {
            Add(
                server, server.Srvr.IsReached ? Causes.NotServing : Causes.NoResponse,
                server.Srvr.Text is null ? server.Srvr.Problem : $"{server.Server} is no ZooKeeper server",
                "Check that the server runs at this address, and read its log.");
            return;
        }
        if (server.Srvr.Text is null)
            _hints.Add($"the lag is unknown: {server.Srvr.Problem}");
        if (server.Role == "read-only")
        {
            Add(
                server, Causes.NotServing,
                $"{server.Server} is read-only: it has lost contact to its ensemble or database, or waits for a takeover",
                "Check its log and its network, and that the database or a majority of the servers runs.");
        }
        if (server.Lag > maxLag)
        {
            Add(
                server, Causes.Behind,
                $"{server.Server} is {server.Lag} transactions behind", "Check its disk, CPU load and network.");
        }
        if (server.Number("ensemble_disk_stalled") == 1)
        {
            Add(
                server, Causes.StalledDisk,
                $"the disk of {server.Server} is stalled: a flush has not ended after {(long?)server.FlushMilliseconds} ms",
                "Check that disk and its free space. Until then, stop no other server.");
        }
        else if (server.Number("ensemble_behind") == 1)
        {
            Add(
                server, Causes.Behind,
                $"the log of {server.Server} is {server.Number("ensemble_lag_ms")} ms behind the leader",
                "Check its disk and its network. Until then, stop no other server.");
        }
        if (server.Number("ensemble_damaged") == 1)
        {
            Add(
                server, Causes.Damaged,
                $"a file of {server.Server} is damaged, and is being repaired",
                "Check that disk. Until the repair ends, stop no other server.");
        }
        else if (server.Number("ensemble_repairs_total") is > 0 and var repairs)
        {
            _hints.Add($"{server.Server} has repaired damaged files (repairs since its start: {repairs}): check its disk");
        }
        if (server.Number("ensemble_digest_mismatch") == 1)
        {
            Add(
                server, Causes.DifferentTree,
                $"the tree of {server.Server} differs from that of another server",
                "Run coordination ensemble status, and restart the server that differs from all others.");
        }
        if (server.Role != "leader")
            return;
        if (server.Mntr.Text is null)
            _hints.Add($"the followers were not counted: {server.Mntr.Problem}");
        double? voters = server.Number("quorum_size");
        double? present = (voters - server.Number("ensemble_missing_voters"))
            ?? (1 + server.Number("synced_followers") - (server.Number("synced_non_voting_followers") ?? 0));
        if (present < voters)
        {
            Add(
                server, Causes.MissingServer,
                $"only {present} of {voters} voting servers are in sync, as the leader {server.Server} reports",
                "Start the missing servers before another one fails.");
        }
    }
}
