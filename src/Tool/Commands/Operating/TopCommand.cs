using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection.Activity;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary><c>top</c>: the busiest clients and paths of all silos.</summary>
internal static class TopCommand
{
    private static readonly string[] s_figures = ["#SHARE", "#REQUESTS/S", "#BYTES/S", "#WATCHES/S", "#ERRORS/S"];

    public static Command Create()
    {
        var path = PathArgument.CreateOptional("count only the requests at and below this path");
        var by = new Option<string>("--by") { Description = "the order", DefaultValueFactory = static _ => "requests" };
        by.AcceptOnlyFromAmong("requests", "bytes", "watches", "errors");
        var limit = NumberOption.Create("--limit", "N", "how many clients and paths to show", 1, 10, TopQuery.MaxLimit);
        var command = new Command("top", "Show the busiest clients and paths of the last minute.") { path, by, limit };
        CommandScope.SetAction(command, scope => RunAsync(scope, new TopQuery(
            scope.Arguments.GetValue(path)!, Enum.Parse<TopOrder>(scope.Arguments.GetValue(by)!, ignoreCase: true),
            scope.Arguments.GetValue(limit))));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, TopQuery query)
    {
        var report = await ReadAsync(scope, query);
        if (scope.IsJson)
        {
            JsonOutput.Write(new TopJson(
                report.Seconds, ToJson(report.Total),
                report.Clients.Select(static one =>
                    new BusyClientJson(ToJson(one.Client)!, ToJson(one.Rates), one.Path, one.PathShare)),
                report.Paths.Select(static one =>
                    new BusyPathJson(one.Path, ToJson(one.Rates), ToJson(one.Client), one.ClientShare)),
                report.Notes));
        }
        else
        {
            WriteTables(report, query.By);
        }
        foreach (string note in report.Notes)
            Messages.Hint(note);
    }

    private static async Task<TopReport> ReadAsync(CommandScope scope, TopQuery query)
    {
        string root = ConnectionOptions.Root(scope.Arguments);
        var client = await scope.ConnectAsAdministratorAsync(isReadOnly: true);
        TopReport report;
        try
        {
            string path = query.Path == "/" && root.Length > 0 ? root : root + query.Path;
            report = await client.SendAsync(new TopRequest(query with { Path = path }), scope.CancellationToken);
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.Unimplemented)
        {
            throw new ToolException(
                ExitCode.ConditionFailed, "the server is no silo, or has a version that does not count requests");
        }
        return report with
        {
            Clients = [.. report.Clients.Select(row => row with { Path = row.Path is null ? null : BelowRoot(row.Path) })],
            Paths = [.. report.Paths.Select(row => row with { Path = BelowRoot(row.Path) })],
        };

        string BelowRoot(string path) => path == root ? "/" : path[root.Length..];
    }

    private static void WriteTables(TopReport report, TopOrder by)
    {
        var total = report.Total;
        using (var output = StandardOutput.OpenText())
        {
            output.WriteLine(
                $"In the last {report.Seconds} s, per second: {RateText.Of(total.Requests)} requests, {RateText.Of(total.Bytes)} "
                + $"bytes, {RateText.Of(total.Watches)} watches and events, {RateText.Of(total.Errors)} errors");
        }
        WriteTable([.. s_figures, "SESSION", "ADDRESS", "CLIENT", "BUSIEST PATH"], report.Clients.Select(row => (string[])
        [
            .. Figures(row.Rates), row.Client.Session ?? "-", row.Client.Address, row.Client.ClientName ?? "-",
            WithShare(row.Path, row.PathShare),
        ]));
        WriteTable([.. s_figures, "PATH", "BUSIEST CLIENT"], report.Paths.Select(row => (string[])
            [.. Figures(row.Rates), row.Path, WithShare(row.Client?.ClientName ?? row.Client?.Address, row.ClientShare)]));

        string[] Figures(Rates rates) =>
        [
            RateText.Percent(total.Of(by) == 0 ? 0 : Math.Min(1, rates.Of(by) / total.Of(by))),
            .. Enum.GetValues<TopOrder>().Select(order => RateText.Of(rates.Of(order))),
        ];
    }

    private static void WriteTable(string[] columns, IEnumerable<string[]> cells)
    {
        var rows = cells.ToList();
        if (rows.Count == 0)
            return;
        using (var output = StandardOutput.OpenText())
            output.WriteLine();
        var table = new ConsoleTable(columns);
        rows.ForEach(table.Add);
        table.Write();
    }

    private static string WithShare(string? text, double share) => text is null ? "-" : $"{text} ({RateText.Percent(share)})";

    private static RatesJson ToJson(Rates rates) => new(rates.Requests, rates.Bytes, rates.Watches, rates.Errors);

    private static TopClientJson? ToJson(TopClient? client) =>
        client is null ? null : new(client.Session, client.ClientName, client.Address, client.Identities, client.Server);
}
