using System.CommandLine;
using System.Globalization;
using Coordination.Inspection.Diagnosing;
using Coordination.Inspection.Servers;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary><c>status</c>: the servers of the connection string, and whether something is wrong with them.</summary>
internal static class StatusCommand
{
    private const int DefaultMaxLag = 1000;

    public static Command Create()
    {
        var maxLag = NumberOption.Create(
            "--max-lag", "NUMBER", "how many transactions a server may be behind", minimum: 0, DefaultMaxLag);
        var all = new Option<bool>("--all") { Description = "ask a server for all others, and show these with their ids" };
        var failOn = new Option<string>("--fail-on")
        {
            Description = "also fail if the diagnosis has a finding with at least this severity",
            HelpName = $"{Severities.Warning}|{Severities.Critical}",
        };
        failOn.AcceptOnlyFromAmong(Severities.Warning, Severities.Critical);
        var command = new Command("status", "Show the servers and their diagnosis, and fail if something is wrong with them.")
        {
            all, failOn, maxLag,
        };
        CommandScope.SetAction(command, scope => RunAsync(
            scope, scope.Arguments.GetValue(all), scope.Arguments.GetValue(failOn), scope.Arguments.GetValue(maxLag)));
        return command;
    }

    private static async Task<int> RunAsync(CommandScope scope, bool findsAll, string? failOn, int maxLag)
    {
        var queries = ConnectionOptions.Queries(scope.Arguments);
        var discovery = new ServerDiscovery();
        if (findsAll)
            queries = queries.For(await discovery.FindAsync(scope, queries));
        var status = await ClusterStatus.ReadAsync(queries, maxLag, scope.CancellationToken, asksWaiting: findsAll);
        var servers = status.Servers.Select(server => new ServerStatusJson(
            server.Server.ToString(), server.Role, server.Version, server.Zxid is { } zxid ? ZnodeText.Hex(zxid) : null, server.Lag,
            server.Number("num_alive_connections"), server.Number("min_latency"), server.Number("avg_latency"),
            server.Number("max_latency"), server.Number("outstanding_requests"), server.Number("znode_count"),
            server.FlushMilliseconds, server.Elections, server.Number("draining") == 1, server.IsWaiting,
            discovery.FindId(server.Server)));
        var problems = status.Problems.Select(static problem => problem.Text);
        if (scope.IsJson)
            JsonOutput.Write(new StatusJson(servers, problems, status.Findings, status.LogGrain));
        else
            WriteTable(servers);
        if (!scope.IsJson && status.LogGrain is { } logGrain)
            Messages.Hint(logGrain.Describe());
        foreach (string hint in status.Hints)
            Messages.Hint(hint);
        foreach (var finding in status.Findings)
            Write(finding, isProblem: status.Problems.Contains(finding), withDetails: !scope.IsJson);
        if (status.Problems.Count > 0)
            return status.Servers.Any(static server => !server.Srvr.IsReached) ? ExitCode.NoConnection : ExitCode.Failure;
        return status.Findings.Any(finding => failOn == Severities.Warning || finding.Severity == failOn)
            ? ExitCode.Failure
            : ExitCode.Success;
    }

    private static void Write(Finding finding, bool isProblem, bool withDetails)
    {
        Messages.Error(isProblem ? finding.Text : $"{finding.Severity}: {finding.Text}");
        if (!withDetails)
            return;
        Messages.Hint($"  cause:    {finding.Cause}");
        if (finding.Evidence.Length > 0)
            Messages.Hint($"  evidence: {finding.Evidence}");
        Messages.Hint($"  action:   {finding.Action}");
        Messages.Hint($"  runbook:  {Causes.RunbookOf(finding.Cause)}");
    }

    private static void WriteTable(IEnumerable<ServerStatusJson> servers)
    {
        bool isEnsemble = servers.Any(static server => server.Elections is not null);
        string[] more = isEnsemble ? ["#FLUSH", "#ELECTIONS"] : [];
        bool hasIds = servers.Any(static server => server.Id is not null);
        if (hasIds)
            more = [.. more, "NAME"];
        var table = new ConsoleTable(["SERVER", "ROLE", "ZXID", "#LAG", "#CLIENTS", "#AVG LATENCY", "#MAX LATENCY", .. more]);
        foreach (var server in servers)
        {
            more = isEnsemble ? [Text(server.FlushTime, " ms"), Text(server.Elections)] : [];
            if (hasIds)
                more = [.. more, server.Id is { } id ? $"server {id}" : "-"];
            string role = server.Role ?? (server.IsWaiting ? "waiting" : "unknown");
            table.Add([
                server.Server, role + (server.IsDraining ? ", draining" : ""), server.Zxid ?? "-",
                Text(server.Lag), Text(server.Clients), Text(server.AvgLatency, " ms"), Text(server.MaxLatency, " ms"), .. more]);
        }
        table.Write();
    }

    private static string Text(double? number, string unit = "") =>
        number is { } value ? value.ToString("0.##", CultureInfo.InvariantCulture) + unit : "-";
}
