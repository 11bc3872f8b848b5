using System.CommandLine;
using System.Globalization;
using Coordination.Protocol;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;
using Coordination.Tool.Quotas;

namespace Coordination.Tool.Commands;

/// <summary><c>quota</c>: shows, sets and removes the limits of subtrees.</summary>
internal sealed class QuotaCommand
{
    private readonly Argument<string> _path = PathArgument.CreateOptional("the subtree; all quotas are listed if omitted");
    private readonly Option<long?> _count = Limit("--count", "how many znodes there may be before the server logs a warning");
    private readonly Option<long?> _bytes =
        Limit("--bytes", "how many bytes of data there may be before the server logs a warning");
    private readonly Option<long?> _hardCount = Limit("--hard-count", "how many znodes there may be at most");
    private readonly Option<long?> _hardBytes = Limit("--hard-bytes", "how many bytes of data there may be at most");
    private readonly Option<bool> _delete = new("--delete") { Description = "remove the quota" };

    public static Command Create() => new QuotaCommand().Build();

    private Command Build()
    {
        var command = new Command("quota", "Show, set or remove the quota of a subtree.")
        {
            _path, _count, _bytes, _hardCount, _hardBytes, _delete,
        };
        command.Validators.Add(result =>
        {
            bool isChange = new[] { _count, _bytes, _hardCount, _hardBytes }.Any(option => result.GetResult(option) is not null);
            bool isDeletion = result.GetResult(_delete) is not null;
            if (isChange && isDeletion)
                result.AddError("--delete excludes new limits.");
            if ((isChange || isDeletion) && (result.GetResult(_path)?.Tokens is not [var path] || path.Value.Trim('/').Length == 0))
                result.AddError("ZooKeeper has no quota for the root; give the PATH of a subtree.");
        });
        CommandScope.SetAction(command, RunAsync);
        return command;
    }

    private static Option<long?> Limit(string name, string description) =>
        NumberOption.CreateOptional<long>(name, "NUMBER", description + "; -1 for any number", minimum: -1);

    private async Task RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        string root = ConnectionOptions.Root(arguments);
        string path = (root + arguments.GetValue(_path)).TrimEnd('/');
        bool isChange = new[] { _count, _bytes, _hardCount, _hardBytes }.Any(option => arguments.GetValue(option) is not null);
        var client = await scope.ConnectAsync(isReadOnly: !isChange && !arguments.GetValue(_delete), withRoot: false);
        var store = new QuotaStore(client);
        var quotas = await store.ListAsync(scope.CancellationToken);
        var quota = quotas.Find(quota => quota.Path == path);
        if (isChange)
        {
            var limits = quota?.Limits ?? QuotaLimits.None;
            await store.SetAsync(path, Change(limits, arguments), scope.CancellationToken);
        }
        else if (path == root)
        {
            Show(scope, quotas, root);
        }
        else if (quota is null)
        {
            throw new ToolException(ExitCode.NotFound, $"{arguments.GetValue(_path)} has no quota");
        }
        else if (arguments.GetValue(_delete))
        {
            await store.DeleteAsync(path, scope.CancellationToken);
        }
        else
        {
            Show(scope, [quota], root);
        }
    }

    private QuotaLimits Change(QuotaLimits limits, ParseResult arguments) => new(
        arguments.GetValue(_count) ?? limits.Count,
        arguments.GetValue(_bytes) ?? limits.Bytes,
        arguments.GetValue(_hardCount) ?? limits.HardCount,
        arguments.GetValue(_hardBytes) ?? limits.HardBytes);

    private static void Show(CommandScope scope, List<Quota> all, string root)
    {
        var quotas = all.Where(quota => quota.Path.StartsWith(root + "/", StringComparison.Ordinal))
            .Select(quota => quota with { Path = quota.Path[root.Length..] });
        if (scope.IsJson)
        {
            JsonOutput.WriteList(quotas.Select(static quota => new QuotaJson(
                quota.Path, quota.Usage.Count, quota.Usage.Bytes, Known(quota.Limits.Count), Known(quota.Limits.Bytes),
                Known(quota.Limits.HardCount), Known(quota.Limits.HardBytes))));
            return;
        }
        var table = new ConsoleTable("#ZNODES", "#LIMIT", "#HARD LIMIT", "#BYTES", "#LIMIT", "#HARD LIMIT", "PATH");
        foreach (var (path, limits, usage) in quotas)
        {
            table.Add(
                Number(usage.Count), Number(limits.Count), Number(limits.HardCount),
                Number(usage.Bytes), Number(limits.Bytes), Number(limits.HardBytes), path);
        }
        table.Write();
    }

    private static long? Known(long limit) => limit < 0 ? null : limit;

    private static string Number(long value) => value < 0 ? "-" : value.ToString(CultureInfo.InvariantCulture);
}
