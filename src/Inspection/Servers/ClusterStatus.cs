namespace Coordination.Inspection.Servers;

/// <summary>Something that is wrong with the servers, and what an operator should do about it.</summary>
internal sealed record ServerProblem(string Text, string Action);

/// <summary>The status of all servers of the connection string, and what is wrong with them.</summary>
internal sealed class ClusterStatus
{
    private readonly List<ServerProblem> _problems = [];
    private readonly List<string> _hints = [];

    private ClusterStatus(IReadOnlyList<ServerStatus> servers, int maxLag)
    {
        Servers = servers;
        foreach (var server in servers)
            Check(server, maxLag);
        var leaders = servers.Where(static server => server.Role is "leader" or "standalone").ToList();
        if (leaders.Count > 1)
        {
            string list = string.Join(", ", leaders.Select(static server => $"{server.Server} ({server.Role})"));
            _problems.Add(new($"the servers do not belong to one ensemble: {list}", "Correct the list of servers."));
        }
    }

    public IReadOnlyList<ServerStatus> Servers { get; }

    /// <summary>What is wrong.</summary>
    public IReadOnlyList<ServerProblem> Problems => _problems;

    /// <summary>What could not be checked, and faults that are over.</summary>
    public IReadOnlyList<string> Hints => _hints;

    /// <summary>Asks all servers.</summary>
    public static async Task<ClusterStatus> ReadAsync(ServerQueries queries, int maxLag, CancellationToken cancellationToken)
    {
        var servers = await Task.WhenAll(queries.Servers.Select(async server =>
        {
            var mntr = queries.AskAsync(server, "mntr", cancellationToken);
            return new ServerStatus(await queries.AskAsync(server, "srvr", cancellationToken), await mntr);
        }));
        long last = servers.Max(static server => server.Zxid ?? 0);
        // A server that only answered earlier than another does not lag.
        await Task.WhenAll(servers.Select(async server => server.Compare(
            last, server.Zxid < last ? await queries.AskAsync(server.Server, "srvr", cancellationToken) : null)));
        return new ClusterStatus(servers, maxLag);
    }

    private void Check(ServerStatus server, int maxLag)
    {
        if (server.Role is null)
        {
            _problems.Add(new(
                server.Srvr.Text is null ? server.Srvr.Problem : $"{server.Server} is no ZooKeeper server",
                "Check that the server runs at this address, and read its log."));
            return;
        }
        if (server.Srvr.Text is null)
            _hints.Add($"the lag is unknown: {server.Srvr.Problem}");
        if (server.Role == "read-only")
        {
            _problems.Add(new(
                $"{server.Server} is read-only: it has lost contact to the ensemble or waits for a takeover",
                "Check its network, and that a majority of the servers runs."));
        }
        if (server.Lag > maxLag)
            _problems.Add(new($"{server.Server} is {server.Lag} transactions behind", "Check its disk, CPU load and network."));
        if (server.Number("ensemble_disk_stalled") == 1)
        {
            _problems.Add(new(
                $"the disk of {server.Server} is stalled: a flush has not ended after {(long?)server.FlushMilliseconds} ms",
                "Check that disk. Until then, stop no other server."));
        }
        else if (server.Number("ensemble_behind") == 1)
        {
            _problems.Add(new(
                $"the log of {server.Server} is {server.Number("ensemble_lag_ms")} ms behind the leader",
                "Check its disk and its network. Until then, stop no other server."));
        }
        if (server.Number("ensemble_damaged") == 1)
        {
            _problems.Add(new(
                $"a file of {server.Server} is damaged, and is being repaired",
                "Check that disk. Until the repair ends, stop no other server."));
        }
        else if (server.Number("ensemble_repairs_total") is > 0 and var repairs)
        {
            _hints.Add($"{server.Server} has repaired damaged files (repairs since its start: {repairs}): check its disk");
        }
        if (server.Number("ensemble_digest_mismatch") == 1)
        {
            _problems.Add(new(
                $"the tree of {server.Server} differs from that of another server",
                "Run coordination ensemble status, and restart the server that differs from all others."));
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
            _problems.Add(new(
                $"only {present} of {voters} voting servers are in sync, as the leader {server.Server} reports",
                "Start the missing servers before another one fails."));
        }
    }
}
